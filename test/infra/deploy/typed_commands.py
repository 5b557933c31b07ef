"""Prints the errors that botocore and sam find in aws and sam commands.

It reads the commands as JSON lines of {words, mentioned}.
"""

import json
import sys

import botocore.session
import click
from botocore import xform_name
from botocore.model import Shape
from samcli.cli.main import cli

# Options that the AWS CLI accepts besides the members of an operation, and commands that it
# implements itself.
GLOBAL = {
    "region",
    "query",
    "output",
    "profile",
    "no-cli-pager",
    "endpoint-url",
    "cli-binary-format",
}
OWN = {
    ("logs", "tail"): {"since", "follow", "filter-pattern", "format"},
    ("sso", "login"): set(),
    ("configure", "--profile"): set(),
    ("configure", "export-credentials"): {"format"},
    ("configure", "sso"): set(),
    ("s3", "rb"): {"force"},
    ("iam", "create-virtual-mfa-device"): {
        "virtual-mfa-device-name",
        "outfile",
        "bootstrap-method",
    },
}


def options_of(words: list[str]) -> list[tuple[str, str | None]]:
    return [
        (word[2:], words[at + 1] if at + 1 < len(words) else None)
        for at, word in enumerate(words)
        if word.startswith("--")
    ]


def is_flag(shape: Shape) -> bool:
    """The CLI also turns a structure with a single boolean into a flag."""
    inner = list(getattr(shape, "members", {}).values())
    return shape.type_name == "boolean" or (len(inner) == 1 and inner[0].type_name == "boolean")


def wrong_value(shape: Shape, value: str | None) -> str | None:
    if value is None or value.startswith("--"):
        return None if is_flag(shape) else "has no value"
    enum = getattr(shape, "enum", None)
    if enum and value not in enum:
        return f"{value} is none of {', '.join(enum)}"
    return None


def wrong_aws(session: botocore.session.Session, words: list[str], mentioned: bool) -> list[str]:
    service, operation, *rest = [*words, *[""] * (2 - len(words))]
    if mentioned and operation == "":
        return []
    if (service, operation) in OWN:
        return [
            f"--{name}"
            for name, _ in options_of(rest)
            if name not in OWN[(service, operation)] | GLOBAL
        ]
    if service not in session.get_available_services():
        return [f"there is no service {service}"]
    if operation == "wait":
        waiters = session.get_waiter_model(service)
        known = {
            xform_name(name, "-"): waiters.get_waiter(name).operation
            for name in waiters.waiter_names
        }
        name, *rest = [*rest, ""]
        if name not in known:
            return [f"{service} has nothing to wait for that is called {name}"]
        operation = xform_name(known[name], "-")
    model = session.get_service_model(service)
    names = {xform_name(name, "-"): name for name in model.operation_names}
    if operation not in names:
        return [f"{service} has no operation {operation}"]
    shape = model.operation_model(names[operation]).input_shape
    members = {
        xform_name(name, "-"): (name, member)
        for name, member in (shape.members if shape else {}).items()
    }
    found, given = [], set()
    for name, value in options_of(rest):
        plain = name[3:] if name.startswith("no-") and name[3:] in members else name
        if plain in members:
            given.add(members[plain][0])
            wrong = wrong_value(members[plain][1], value)
            found += [f"--{name} {wrong}"] if wrong else []
        elif plain not in GLOBAL:
            found.append(f"there is no option --{name}")
    if mentioned:
        return found
    return found + [
        f"--{xform_name(name, '-')} is missing"
        for name in (shape.required_members if shape else [])
        if name not in given
    ]


def wrong_sam(words: list[str]) -> list[str]:
    context = cli.make_context("sam", [], resilient_parsing=True)
    command = cli.get_command(context, words[0])
    if isinstance(command, click.Group) and len(words) > 1:
        command = command.get_command(context, words[1])
    if command is None:
        return [f"sam has no command {words[0]}"]
    known = {
        option
        for param in command.params
        for option in list(param.opts) + list(param.secondary_opts)
    }
    return [
        f"sam {words[0]} has no option {word}"
        for word in words[1:]
        if word.startswith("--") and word not in known
    ]


def main() -> None:
    session = botocore.session.get_session()
    for line in sys.stdin:
        one = json.loads(line)
        tool, *words = one["words"]
        found = wrong_aws(session, words, one["mentioned"]) if tool == "aws" else wrong_sam(words)
        for wrong in found:
            print(json.dumps({**one, "wrong": wrong}))


main()
