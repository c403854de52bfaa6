using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <summary>Defines the usual mistakes of outboxes and inboxes, which the checker has to find.</summary>
public enum PlantedBug
{
    None,
    RelayPollsAfterLastId,
    RelayResendsAfterFailure,
    RelayIgnoresOrder,
    InboxForgetsRecords,
    OutboxHasItsOwnTransaction,
}

/// <summary>Plants a bug in the SQL of the package, so that the product needs no switches for it.</summary>
internal sealed partial class BugPlanter(PlantedBug bug) : DbCommandInterceptor
{
    private const string Outbox = "\"KafkaOutboxRecord\"";

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default
    )
    {
        string sql = command.CommandText;
        command.CommandText = bug switch
        {
            PlantedBug.RelayPollsAfterLastId when sql.Contains("LIMIT", StringComparison.Ordinal) => SendingOrder()
                .Replace(sql, $"""AND k."Id" > (SELECT coalesce(max("Id"), 0) FROM {Outbox} WHERE "Batch" > 0) $0"""),
            // A session begins by reading the parked keys.
            PlantedBug.RelayResendsAfterFailure when sql.StartsWith("SELECT DISTINCT k.\"KeyHash\"", StringComparison.Ordinal) =>
                $"""{sql}; UPDATE {Outbox} SET "Batch" = 0 WHERE "Batch" IN (SELECT DISTINCT "Batch" FROM {Outbox} ORDER BY 1 DESC LIMIT 3)""",
            PlantedBug.RelayIgnoresOrder => SendingOrder().Replace(sql, "$0 DESC"),
            PlantedBug.InboxForgetsRecords when sql.Contains("INSERT INTO \"KafkaInboxRecord\"", StringComparison.Ordinal) => ForgetAll(
                command
            ),
            _ => sql,
        };
        return new(result);
    }

    // The rows get fingerprints that no record has.
    private static string ForgetAll(DbCommand command) => Fingerprint().Replace(command.CommandText, "$1(random() * 1e18)::bigint");

    [GeneratedRegex("""ORDER BY k."DueAtMs", k."Id"(?=\s|$)""")]
    private static partial Regex SendingOrder();

    [GeneratedRegex("""("KafkaInboxRecord" \("Fingerprint"[^)]*\)\s+VALUES \()@p\d+""")]
    private static partial Regex Fingerprint();
}
