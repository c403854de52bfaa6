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
            PlantedBug.InboxForgetsRecords when sql.Contains("INSERT INTO \"KafkaInboxRecord\"", StringComparison.Ordinal) => ForgetSome(
                command
            ),
            _ => sql,
        };
        return new(result);
    }

    // Some rows get fingerprints that no record has. If all did, the worker would do nothing but rewind.
    private static string ForgetSome(DbCommand command) =>
        Fingerprint().Replace(command.CommandText, "$1CASE WHEN random() < 0.1 THEN (random() * 1e18)::bigint ELSE $2 END");

    [GeneratedRegex("""ORDER BY k."DueAtMs", k."Id"(?=\s|$)""")]
    private static partial Regex SendingOrder();

    [GeneratedRegex("""("KafkaInboxRecord" \("Fingerprint"[^)]*\)\s+VALUES \()(@p\d+)""")]
    private static partial Regex Fingerprint();
}
