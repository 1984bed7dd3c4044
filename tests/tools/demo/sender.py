# SPDX-License-Identifier: GPL-3.0-or-later
"""The external sender, for the loopback story and the prompt."""

import contextlib
import email.message
import email.policy
import email.utils

HOST = "mail.outside.example"
SENDER, RECIPIENT = "nico@outside.example", "marta@luz.example"


def compose(recipient, subject):
    message = email.message.EmailMessage(email.policy.SMTP)
    message["From"], message["To"], message["Subject"] = SENDER, recipient, subject
    message["Date"] = email.utils.formatdate()
    message["Message-ID"] = email.utils.make_msgid(domain="outside.example")
    message.set_content(subject, cte="quoted-printable")
    return message


def submit(client, message):
    """Sends a message over a connected smtplib.SMTP, and closes that. Returns the server's last reply."""
    with contextlib.closing(client):
        client.ehlo()
        code, text = client.mail(SENDER)
        if code == 250:
            code, text = client.rcpt(message["To"])
        if code == 250:
            code, text = client.data(message.as_bytes())
        client.quit()
    return f"{code} {text.decode()}"
