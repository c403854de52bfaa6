using Moldau.Insight;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Reports;

/// <summary>Describes damage as events, and as entries of the node's report.</summary>
internal static class DamageTexts
{
    /// <summary>Returns the entry of a range.</summary>
    public static DamageEntry EntryOf(DamageStatus status) =>
        new(status.Path, NameOf(status), status.Range.Problem)
        {
            Topic = status.Partition.Topic,
            Partition = status.Partition.Partition,
            From = status.Range.From,
            To = status.Range.To,
            IsInTier = status.IsInTier,
            Reason = status.Reason,
            FoundMs = status.FoundMs,
        };

    public static DamageEntry EntryOf(DamagedFile file, long foundMs) =>
        new(file.Path, file.IsRepaired ? DamageStates.Repaired : DamageStates.Damaged, file.Problem)
        {
            IsInTier = file.IsInTier,
            IsTracked = file.IsTracked,
            HeldPartition = file.HeldPartition,
            Reason = file.Remedy,
            FoundMs = foundMs,
        };

    /// <summary>Returns the event for the state of a range.</summary>
    public static Occurrence EventOf(DamageStatus status)
    {
        DamagedRange range = status.Range;
        (EventKind kind, string? reason) = status.State switch
        {
            DamageState.Repairing => (EventCatalog.DamageFound, range.Problem),
            DamageState.Waiting => (EventCatalog.RepairWaiting, status.Reason),
            DamageState.Lost => (EventCatalog.RecordsLost, status.Reason),
            DamageState.Repaired => (EventCatalog.DamageRepaired, status.Reason),
            DamageState.Accepted => (EventCatalog.GapAccepted, null),
            _ => (EventCatalog.DamageRemoved, status.Reason),
        };
        bool hasRecords = range.To > range.From;
        return kind.Of(status.Partition.Topic)
            .With(EventField.Partition, status.Partition.Partition)
            .With(EventField.File, status.Path)
            .With(EventField.Position, range.Position)
            .With(EventField.FirstOffset, hasRecords ? range.From : null)
            .With(EventField.LastOffset, hasRecords ? range.To - 1 : null)
            .With(EventField.Reason, reason);
    }

    public static Occurrence EventOf(DamagedFile file) =>
        (file.IsRepaired ? EventCatalog.FileRepaired : EventCatalog.FileDamaged)
            .Of(file.Path)
            .With(EventField.Reason, file.Problem)
            .With(EventField.Remedy, file.Remedy);

    private static string NameOf(DamageStatus status) =>
        status.State switch
        {
            DamageState.Repairing => status.Range.Kind == DamageKind.Start ? DamageStates.Suspected : DamageStates.Repairing,
            DamageState.Waiting => DamageStates.Waiting,
            DamageState.Lost => DamageStates.Lost,
            DamageState.Repaired => DamageStates.Repaired,
            DamageState.Accepted => DamageStates.Accepted,
            _ => DamageStates.Removed,
        };
}
