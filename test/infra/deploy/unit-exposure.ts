/**
 * The remaining findings of `systemd-analyze security` for the guard's unit, each with the reason
 * why it is accepted. An unlisted finding fails the check, and so does a listed one that no longer
 * occurs.
 */
export const acceptedExposure: Readonly<Record<string, string>> = {
  UserOrDynamicUser:
    'it starts, stops and kills the validator through systemd, and writes keys that only root may read until it hands them over',
  CapabilityBoundingSet_CAP_DAC_FOWNER_IPC_OWNER:
    "CAP_DAC_OVERRIDE: the node's socket belongs to the node's user",
  PrivateNetwork: 'it reads the lease from AWS and the height from the node',
  RestrictAddressFamilies_AF_INET_INET6: 'it reads the lease from AWS and the height from the node',
  RestrictAddressFamilies_AF_UNIX: 'the privval socket, systemd and its notification socket',
  IPAddressDeny: 'AWS addresses change, and TLS authenticates the endpoints',
  NotifyAccess: 'Node has no Unix datagram sockets, so systemd-notify feeds the watchdog',
  PrivateUsers: "in its own user namespace it could not open another user's socket",
  MemoryDenyWriteExecute: 'V8 compiles at run time',
  RootDirectoryOrRootImage: 'it runs the programs of this machine: systemctl, the health commands',
  ProcSubset:
    'it reads /proc/uptime for a clock that counts suspended time, and /proc/swaps to refuse to run with swap',
  ProtectHome: "read-only: the key inventory reads the client's settings and keys in its home",
  DeviceAllow: 'the clock device, which ProtectClock itself lists, read-only',
};

/** On systemd's scale: 0 is best, 10 is worst. */
export const maxExposure = 2.1;
