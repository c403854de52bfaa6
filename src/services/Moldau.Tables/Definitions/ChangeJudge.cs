using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.DataFiles;
using Moldau.Protocol;

namespace Moldau.Tables.Definitions;

/// <summary>Decides whether a record of the topic of definitions changes its table.</summary>
/// <param name="needsProofs">Whether a worker has begun to check proofs in this cluster. Records from before then have none.</param>
/// <param name="logger">The log of a worker; null for a client that stores no decision.</param>
internal sealed class ChangeJudge(KafkaClient client, bool needsProofs, ILogger? logger)
{
    private const int TopicLettersMax = 249;

    private const string NoProof = "it has no proof that a user with Read on the topic has made it";

    // Several times the interval at which workers read the ledger again.
    private static readonly TimeSpan ReportAgeMax = TimeSpan.FromMinutes(10);

    private readonly Dictionary<int, Dictionary<string, StoredStatus>> statusesOfSlots = [];

    /// <summary>Returns the entry after a record.</summary>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<LedgerEntry> JudgeAsync(LedgerEntry entry, ConsumedRecord record, CancellationToken cancellation)
    {
        entry = entry with { Offset = record.Offset, TimestampMs = record.TimestampMs };
        StoredTable? after = null;
        try
        {
            if (!record.Value.HasValue)
                return await DeleteAsync(entry, NoProof, cancellation);
            after = StoredTable.Parse(entry.Name, JsonAccess.ParseObject(record.Value.Span));
            return await ReviseAsync(entry, after, record.Value.Memory, cancellation);
        }
        catch (InvalidDataException e)
        {
            return Ignore(entry, $"it is no definition: {e.Message}");
        }
        catch (KafkaException e) when (IsRefusal(e))
        {
            logger?.ChangeUnchecked(entry.Name.ReplaceLineEndings(" "), entry.Offset, e.Message);
            // An accepted table stays. A new one is listed with the reason, and does not run.
            StoredTable? doubtful = after is null ? null : after with { Doubt = e.Message };
            return entry with { Table = entry.Table is { Doubt: null } ? entry.Table : doubtful, Ignored = null, IsProvisional = true };
        }
    }

    /// <summary>Returns the entry of a name without a table whose latest record was ignored. An earlier worker may have begun to run it.</summary>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<LedgerEntry> ReconsiderAsync(LedgerEntry entry, ConsumedRecord record, CancellationToken cancellation)
    {
        try
        {
            StoredTable table = StoredTable.Parse(entry.Name, JsonAccess.ParseObject(record.Value.Span));
            return
                HasValidNames(table)
                && IsReleasedCreation(table)
                && await RunsOnReleasedWorkerAsync(table, cancellation)
                && await IsGrantedAsync(table, cancellation)
                ? AcceptReleased(entry, table)
                : entry;
        }
        catch (Exception e) when (e is InvalidDataException || (e is KafkaException failure && IsRefusal(failure)))
        {
            // The entry keeps the reason for which the record was ignored.
            return entry;
        }
    }

    /// <summary>Returns the entry of a table of which the topic has no record, as after the compaction of its tombstone.</summary>
    public async Task<LedgerEntry> JudgeAbsenceAsync(LedgerEntry entry, CancellationToken cancellation)
    {
        try
        {
            return entry.Ignored is not null && !await IsDeletedAsync(entry.Table!, cancellation)
                ? entry
                : await DeleteAsync(entry, "it was removed from the topic without proof that the table was deleted", cancellation);
        }
        catch (KafkaException e) when (IsRefusal(e))
        {
            return entry;
        }
    }

    private static bool IsRefusal(KafkaException e) => e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed;

    // The id is the key of the status, in the topic that also has the ledger.
    private static bool HasValidNames(StoredTable table) =>
        DefinitionCheck.IsName(table.Name)
        && table.Definition.Topic.Length is > 0 and <= TopicLettersMax
        && table.Id.All(char.IsAsciiHexDigit);

    // What no proof can justify.
    private static string? FindObjection(StoredTable? before, StoredTable after) =>
        after switch
        {
            { Change: TableChangeKind.Unknown or TableChangeKind.Delete } => $"{NoProof}. Earlier versions of moldau write none",
            _ when before?.Id != after.Id => after.Change == TableChangeKind.Create ? null : "it changes a table that does not exist",
            _ when after.Revision < before!.Revision => "a later change has replaced it",
            _ when after.Change != TableChangeKind.Alter && after.Definition.Owner != before.Definition.Owner =>
                "the table has another owner",
            _ when after.Slot != before.Slot || FixedPartOf(after) != FixedPartOf(before) => "it changes more than the state and the owner",
            _ => null,
        };

    private static TableDefinition FixedPartOf(StoredTable table) => table.Definition with { IsPaused = false, Owner = null };

    private static bool IsReleasedCreation(StoredTable table) =>
        table is { Change: TableChangeKind.Unknown, Revision: 0, TakesOver: false, Definition.Owner: null };

    private async Task<bool> IsDeletedAsync(StoredTable table, CancellationToken cancellation) =>
        await ChangeProof.OfDeletion(client, table).FindAsync(table.TopicId, cancellation) is not null;

    // The first release proves a new table by its grant alone, which names no user. That is enough where no owner can lose access, and
    // while a worker of that release runs the table anyway.
    private async Task<bool> MayRunWithoutOwnerAsync(StoredTable table, CancellationToken cancellation) =>
        (!await HasAuthorizerAsync(table.Definition.Topic, cancellation) || await RunsOnReleasedWorkerAsync(table, cancellation))
        && await IsGrantedAsync(table, cancellation);

    private async Task<bool> IsGrantedAsync(StoredTable table, CancellationToken cancellation) =>
        await new TableTopics(client).FindAsync(table.Definition.Topic, cancellation) is { } topic
        && await new ReadGrant(client, table, topic.Id).IsGivenAsync(cancellation)
        && !await IsDeletedAsync(table, cancellation);

    // A record can name the id of any status. One of a later worker, or an old one, would therefore let everybody create tables without owners.
    private async Task<bool> RunsOnReleasedWorkerAsync(StoredTable table, CancellationToken cancellation)
    {
        if (!statusesOfSlots.TryGetValue(table.Slot, out Dictionary<string, StoredStatus>? statuses))
            statusesOfSlots[table.Slot] = statuses = await new TableTopics(client).ReadSlotAsync(table.Slot, cancellation);
        return statuses.GetValueOrDefault(table.Id) is { IsOfFirstRelease: true } stored
            && client.Scheduler.Time.GetUtcNow() - stored.Status.Reported < ReportAgeMax;
    }

    private async Task<bool> HasAuthorizerAsync(string topic, CancellationToken cancellation)
    {
        try
        {
            await client.Admin.Acls.DescribeAsync(new() { ResourceName = topic }, cancellation);
            return true;
        }
        catch (KafkaException e)
            when (e.Code is ErrorCode.SecurityDisabled or ErrorCode.ClusterAuthorizationFailed or ErrorCode.UnsupportedVersion)
        {
            return e.Code != ErrorCode.SecurityDisabled;
        }
    }

    private async Task<LedgerEntry> DeleteAsync(LedgerEntry entry, string objection, CancellationToken cancellation)
    {
        if (entry.Table is not { } table)
            return entry with { Ignored = null };
        Signature? signature = needsProofs ? await ChangeProof.OfDeletion(client, table).FindAsync(table.TopicId, cancellation) : null;
        return needsProofs && signature is null ? Ignore(entry, objection) : Accept(entry, null, signature);
    }

    private async Task<LedgerEntry> ReviseAsync(
        LedgerEntry entry,
        StoredTable after,
        ReadOnlyMemory<byte> value,
        CancellationToken cancellation
    )
    {
        StoredTable? before = entry.Table;
        if (!HasValidNames(after))
            throw new InvalidDataException("its name, topic or id is invalid");
        if (before == after)
            return entry with { Ignored = null };
        if (needsProofs && before is null && IsReleasedCreation(after) && await MayRunWithoutOwnerAsync(after, cancellation))
            return AcceptReleased(entry, after);
        if (needsProofs && FindObjection(before, after) is { } objection)
            return Ignore(entry, objection);
        bool isNew = before?.Id != after.Id;
        if (needsProofs && isNew && before is not null && !await IsDeletedAsync(before, cancellation))
            return Ignore(entry, "another table has the name");
        Signature? signature =
            needsProofs || (logger is not null && after.Change != TableChangeKind.Unknown)
                ? await ChangeProof.Of(client, after, value.Span).FindAsync((isNew ? after : before!).TopicId, cancellation)
                : null;
        if (needsProofs && signature is null)
            return Ignore(entry, NoProof);
        if (needsProofs && isNew && await IsDeletedAsync(after, cancellation))
            return Ignore(entry, "the table was deleted since");
        bool namesOwner = isNew || after.Change == TableChangeKind.Alter;
        // Such a table would keep running after its author has lost access.
        if (needsProofs && namesOwner && signature?.User is not null && after.Definition.Owner is null)
            return Ignore(entry, "it names no owner. Repeat it with --owner");
        return Accept(entry, after, signature);
    }

    private LedgerEntry AcceptReleased(LedgerEntry entry, StoredTable table)
    {
        logger?.ChangeAccepted(entry.Name, "an earlier version of moldau", "create it");
        return Accept(entry, table, null);
    }

    private LedgerEntry Accept(LedgerEntry entry, StoredTable? after, Signature? signature)
    {
        TableChangeKind kind = after?.Change ?? TableChangeKind.Delete;
        if (signature is not null && logger is not null && (after is null ? "delete it" : ChangeProof.Describe(after, kind)) is var change)
            logger.ChangeAccepted(entry.Name, signature.User ?? "an unknown user", change);
        var time = DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(entry.TimestampMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        );
        return entry with
        {
            Table = after,
            LastChange = kind == TableChangeKind.Unknown ? null : new TableChange(kind, signature?.User, time),
            Ignored = null,
        };
    }

    private LedgerEntry Ignore(LedgerEntry entry, string reason)
    {
        logger?.DefinitionIgnored(entry.Name.ReplaceLineEndings(" "), entry.Offset, reason);
        return entry with { Ignored = new IgnoredChange(entry.Name, entry.Offset, reason, client.Scheduler.Time.GetUtcNow()) };
    }
}
