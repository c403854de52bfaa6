using Moldau.Mirroring;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Represents a difference between the sides.</summary>
/// <param name="Text">What the copy has or lacks.</param>
/// <param name="IsReported">Returns whether a status accounts for it; null if none can.</param>
internal sealed record Discrepancy(string Text, Func<PartitionStatus, bool>? IsReported)
{
    /// <summary>Gets whether the copy has a record that the history does not.</summary>
    public bool IsMismatch { get; init; }
}

/// <summary>Contains the committed part of a partition of the destination, without what its own clients have written.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Start">The log start offset.</param>
/// <param name="Stable">The last stable offset.</param>
/// <param name="End">The high watermark, or the offset of the first record of a client.</param>
/// <param name="Records">The records and markers.</param>
internal sealed record CopiedLog(string Topic, long Start, long Stable, long End, List<LoggedRecord> Records)
{
    /// <summary>Gets the timestamp up to which retention may have deleted records here. It applies only after the ending.</summary>
    public long ExpiredMs { get; init; } = long.MinValue;
}

/// <summary>Compares a copy with one history of the source. This is the property of mirrors.</summary>
internal sealed class CopyAudit(MirrorSetup setup, CopiedLog copy, SourcePartition source, List<LoggedRecord> history)
{
    private readonly bool?[] outcomes = SourcePartition.Outcomes(history);
    private readonly List<Discrepancy> found = [];

    private bool IsCompacted => copy.Topic == MirrorSetup.Table;

    public List<Discrepancy> Run()
    {
        bool[] isCopied = new bool[history.Count];
        foreach (LoggedRecord record in copy.Records)
        {
            LoggedRecord? original = history.ElementAtOrDefault((int)record.Offset);
            if (original?.Content == record.Content)
                isCopied[record.Offset] = true;
            else if (record.Content.Commits == false)
                found.Add(new($"has {record}, which is neither the source's nor listed", static status => status.Aborts.Count > 0));
            else
                return
                [
                    new($"is of no single history: it has {record}, where the source has {original?.ToString() ?? "nothing"}", status =>
                        status.UnconfirmedTo > record.Offset
                    )
                    {
                        IsMismatch = true,
                    },
                ];
            if (!record.IsMarker && record.Offset < copy.Stable)
                CompareOutcome(record, original!);
        }

        foreach (
            LoggedRecord record in history
                .Take((int)copy.End)
                .Where(each => !each.IsMarker && !isCopied[each.Offset] && !MayBeDeleted(each))
        )
            found.Add(
                new($"lacks {record}, and no loss is reported", status =>
                    IsLeftOut(status, record) || (IsCompacted && IsListed(status, record))
                )
            );
        if (IsCompacted)
            FindDeletedKeys();
        return found;
    }

    private static bool IsLeftOut(PartitionStatus status, LoggedRecord record) =>
        record.Offset < status.Start
        || record.Offset >= status.CopiedEnd
        || status.Gaps.Any(gap => gap.From <= record.Offset && record.Offset < gap.To);

    private static bool IsListed(PartitionStatus status, LoggedRecord record) =>
        status.Aborts.Any(each => each.ProducerId == record.Producer && each.FirstOffset <= record.Offset);

    private void CompareOutcome(LoggedRecord record, LoggedRecord original)
    {
        bool? isShown = outcomes[record.Offset];
        if (!record.IsAborted && isShown != true)
            found.Add(new($"shows {record} to read_committed, and the source does not", null));
        else if (record.IsAborted && isShown != false)
            found.Add(new($"hides {record} from read_committed, and its abort is not listed", status => IsListed(status, original)));
    }

    private bool MayBeDeleted(LoggedRecord record) =>
        (IsCompacted && source.MayBeCleaned(record))
        || (
            record.Offset < copy.Start && !setup.KeepsMore && (record.Offset < source.Start || record.Content.TimestampMs <= copy.ExpiredMs)
        );

    private void FindDeletedKeys()
    {
        Dictionary<string, LoggedRecord> shown = [];
        foreach (LoggedRecord record in copy.Records.Where(each => !each.IsMarker && !each.IsAborted && each.Offset < copy.Stable))
            shown[record.Content.Key!] = record;
        foreach (
            LoggedRecord tombstone in history
                .Take((int)Math.Min(copy.Stable, copy.End))
                .Where(each => outcomes[each.Offset] == true && each.Content.Value is null && !source.IsReplaced(each))
        )
        {
            if (shown.GetValueOrDefault(tombstone.Content.Key!) is { Content.Value: not null } kept && kept.Offset < tombstone.Offset)
                found.Add(
                    new($"keeps a deleted key without a report: {kept}, whose tombstone is at offset {tombstone.Offset}", status =>
                        status.MayHaveDeletedKeys || IsLeftOut(status, tombstone) || IsListed(status, tombstone)
                    )
                );
        }
    }
}
