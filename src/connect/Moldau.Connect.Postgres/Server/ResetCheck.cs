using Npgsql.Replication;

namespace Moldau.Connect.Postgres;

/// <summary>Checks that the WAL before a stored position is the one that the connector has read.</summary>
/// <remarks>
/// A server that is reset to a copy of its files keeps its system id and timeline, and soon writes other changes at the same LSNs. Its slot
/// has gone back too, so the slot can show those changes. After a crash it shows the ones that have been read.
/// </remarks>
internal sealed class ResetCheck(Settings settings, ISourceTaskContext context, Slot slot)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns why the stream cannot continue at a position that the slot has not passed, or null if it can.</summary>
    /// <param name="replication">A connection, which is closed if the slot has to be read.</param>
    public async Task<string?> FindGapAsync(LogicalReplicationConnection replication, Position stored, CancellationToken cancellation)
    {
        long confirmed = slot.Position.Start;
        if (stored.LastCommit is not { } last || confirmed >= stored.Start)
            return null;
        LastCommit? expected = last.TimeUs != 0 && last.Lsn >= confirmed ? last : null;
        string offset = Database.LsnText(stored.Start);
        context.ReportWait($"PostgreSQL decodes the WAL of the slot {settings.Slot.Name} up to the offset at {offset}.");
        LastCommit? found = await ReadLastCommitAsync(replication, Math.Max(last.Lsn, confirmed), stored.Start, cancellation);
        await slot.AwaitReleaseAsync(cancellation);
        context.ReportWait(null);
        return found == expected
            ? null
            : $"the WAL before the offset at {offset} has other transactions than the connector has read, so the database was restored "
                + "from a copy";
    }

    // The first message of a transaction has a lower LSN than its commit, so it has been read before the end is reached.
    private async Task<LastCommit?> ReadLastCommitAsync(
        LogicalReplicationConnection replication,
        long start,
        long end,
        CancellationToken cancellation
    )
    {
        await using SlotReceiver receiver = new(replication, settings, start);
        LastCommit? last = null;
        while (receiver.ReceivedLsn < end)
        {
            cancellation.ThrowIfCancellationRequested();
            Task arrival = receiver.Arrival;
            if (!arrival.IsCompleted && await Task.WhenAny(arrival, Task.Delay(Pause, context.Time, cancellation)) != arrival)
                continue;
            await arrival;
            if (BegunBy(receiver.Message.Span) is { } commit)
            {
                if (commit.Lsn >= end)
                    break;
                last = commit;
            }
            receiver.PassMessage();
        }
        return last;
    }

    private static LastCommit? BegunBy(ReadOnlySpan<byte> bytes)
    {
        MessageReader message = new(bytes);
        return message.Tag() == 'B' ? new(message.Int64(), message.Time().UnixUs) : null;
    }
}
