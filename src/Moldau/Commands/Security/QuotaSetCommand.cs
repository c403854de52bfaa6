using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;
using Moldau.Operations.Permissions;

namespace Moldau.Commands.Security;

/// <summary><c>moldau quota set</c>.</summary>
internal static class QuotaSetCommand
{
    private static readonly Argument<string[]> Values = new("QUOTA=LIMIT")
    {
        Description =
            "producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate, or for IP addresses connection_creation_rate. Bytes may have a unit, as 10M; none removes the quota.",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command Create() =>
        Session
            .SetAction(
                QuotaEntityArguments.AddTo(
                    new Command("set", "Set quotas of a user, a client id or an IP address.") { Values, DryRun.Option }
                ),
                RunAsync
            )
            .WithExamples(
                "moldau quota set producer_byte_rate=10M consumer_byte_rate=20M --user alice",
                "moldau quota set request_percentage=50 --default-client-id",
                "moldau quota set connection_creation_rate=20 --ip 10.0.0.7"
            );

    private static async Task<int> RunAsync(Session session)
    {
        IReadOnlyList<QuotaEntityPart> entity = QuotaEntityArguments.Of(session.Parsed);
        Dictionary<string, double?> changes = KeyValueParser
            .ParseAll("set", session.Parsed.GetValue(Values)!)
            .ToDictionary(static pair => pair.Key, static pair => QuotaText.Limit(pair.Key, pair.Value));
        await QuotaCheck.BeforeChangeAsync(session.Check, entity, changes, QuotaNotation.Options);
        await session.Admin.Quotas.AlterAsync(entity, changes, DryRun.IsRequested(session), session.Cancellation);
        return ResultReport.Succeeded(
            session.Json,
            DryRun.Verb(session, "set", "set"),
            changes.Keys.Select(key => $"{key} of {QuotaText.Of(entity)}")
        );
    }
}
