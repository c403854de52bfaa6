using Moldau.Client.Admin;
using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds delegation tokens that nobody renews, or that cannot be renewed for much longer.</summary>
internal static class TokenRules
{
    // Tokens last a day by default, and are usually renewed after three quarters of it.
    private const long UnrenewedMs = 3_600_000,
        LastDayMs = 86_400_000;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from token in evidence.Tokens
        let leftMs = token.ExpiresAt.ToUnixTimeMilliseconds() - evidence.NowMs
        let isFinal = token.ExpiresAt >= token.LastsUntil
        where leftMs < (isFinal ? LastDayMs : UnrenewedMs)
        orderby leftMs
        select Found(evidence, token, leftMs, isFinal);

    private static Finding Found(Evidence evidence, DelegationToken token, long leftMs, bool isFinal)
    {
        string[] clients =
        [
            .. from client in evidence.Applications
            where client.Connections > 0 && token.Owner == $"User:{client.Identity.User}"
            select Phrases.Client(client.Identity),
        ];
        return new Finding(
            RuleNames.TokenExpires,
            // The tokens of jobs that have ended are left to expire.
            clients.Length > 0
                ? Severity.Warning
                : Severity.Notice,
            Subject.Cluster,
            $"Delegation token {token.Id} of {token.Owner} {(leftMs > 0 ? $"expires in {Phrases.Time(leftMs)}" : "has expired")}"
                + $"{(isFinal ? ", at the end of its lifetime" : "")}. Clients cannot authenticate with it after that."
                + (clients.Length > 0 ? $" Connected as its owner: {Phrases.List(clients)}." : ""),
            [
                isFinal || leftMs <= 0
                    ? new Remedy("If an application still needs it, give it a new one.", ShellCommand.Of("token list"))
                    : new Remedy("If an application still needs it, let it renew the token.", ShellCommand.Of("token renew", token.Id)),
            ]
        );
    }
}
