# SPDX-License-Identifier: GPL-3.0-or-later
"""The figures that the READMEs quote."""

import contextlib

from tests.tools.bench.names import OURS, REUSING
from tests.tools.bench.report import number

# For each README: the thousands and decimal separators, the introduction, and the items of the list. A field
# names a figure by its key, or by its name without the colon.
READMES = {
    "README.md": (
        ",.",
        "Times are for a 50 ms round trip between relay and home "
        "([method and all results](doc/reference/performance.md)):",
        "A small message reaches the mailbox in {delivered[ours]} ms, compared with {delivered[reusing]} ms "
        "through Postfix with TLS reuse, but takes {cpu_starttls_postfix[ours]} ms of CPU time instead of "
        "{cpu_starttls_postfix[reusing]}.",
        "The sender waits longer, because the verdict comes from your server: {accepted[ours]} ms, compared "
        "with {accepted[reusing]} ms when Postfix just queues the message.",
        "Compared with the faster of two Postfix setups, a 50 MB message takes {workload_50_mb[value]} times "
        "as long, 100 recipients {workload_100_recipients[value]} times (each costs a round trip), "
        "200 outbound messages {workload_outbound_messages[value]} times, and a backlog of 5,000 messages "
        "{workload_backlog[value]} times.",
        "An idle home with tinc, including Postfix and systemd, uses {Home with tinc memory[value]} MiB of "
        "memory and {Home with tinc network traffic[value]} MB of traffic a day.",
    ),
    "README.es.md": (
        ".,",
        "Los tiempos son para 50 ms de ida y vuelta entre el relay y el servidor de buzones "
        "([método y todos los resultados](doc/reference/performance.md), en inglés):",
        "Un mensaje pequeño llega al buzón en {delivered[ours]} ms, frente a {delivered[reusing]} ms con un "
        "Postfix que reutiliza las conexiones TLS, pero gasta {cpu_starttls_postfix[ours]} ms de CPU en vez "
        "de {cpu_starttls_postfix[reusing]}.",
        "El remitente espera más, porque la respuesta viene de tu servidor: {accepted[ours]} ms, frente a "
        "{accepted[reusing]} ms cuando Postfix se limita a poner el mensaje en cola.",
        "Frente a la más rápida de dos configuraciones de Postfix, 50 MB tardan {workload_50_mb[value]} "
        "veces lo que con ella; 100 destinatarios, {workload_100_recipients[value]} veces (cada uno cuesta "
        "una ida y vuelta); 200 mensajes salientes, {workload_outbound_messages[value]} veces, y una cola "
        "de 5.000 mensajes, {workload_backlog[value]} veces.",
        "En reposo, un servidor de buzones con tinc, contando Postfix y systemd, usa "
        "{Home with tinc memory[value]} MiB de memoria y "
        "{Home with tinc network traffic[value]} MB de tráfico al día.",
    ),
}


def _fields(figure, separators):
    values = {"value": figure.value}
    if figure.sides:
        values |= {"ours": figure.sides[OURS], "reusing": figure.sides[REUSING]}
    return {name: number(value).translate(str.maketrans(",.", separators)) for name, value in values.items()}


def text(readme, figures):
    """Returns a README's block. Leaves out an item if one of its figures was not measured."""
    separators, introduction, *items = READMES[readme]
    fields = {
        each.key or each.name.replace(":", ""): _fields(each, separators)
        for each in figures
        if not each.is_void
    }
    lines = [introduction, ""]
    for item in items:
        with contextlib.suppress(KeyError):
            lines.append(f"- {item.format_map(fields)}")
    return "\n".join(lines)
