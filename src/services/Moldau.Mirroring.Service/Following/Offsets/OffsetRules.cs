using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Moldau.Client.Admin;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Represents what a group has committed for a partition. The offset is negative if there is nothing.</summary>
internal readonly record struct Commit(long Offset, string Metadata = "")
{
    public static Commit None { get; } = new(-1);

    public bool Exists => Offset >= 0;

    /// <summary>Gets a number that stands for the commit in a note, since metadata can have kilobytes.</summary>
    public long Mark =>
        Metadata.Length == 0 ? Offset : Offset ^ BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(Metadata)));
}

/// <summary>Represents the log start and the high watermark of a copy.</summary>
internal readonly record struct CopiedRange(long Start, long End);

/// <summary>Contains what is known of one partition of a group.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="Source">The commit at the source; null while a transaction has one pending.</param>
/// <param name="Here">The commit here, which was read before that of the source; null while a transaction has one pending.</param>
/// <param name="Copy">The copy; null if it has stopped or not begun.</param>
internal readonly record struct OffsetFacts(int Partition, Commit? Source, Commit? Here, CopiedRange? Copy)
{
    /// <summary>Gets the commit that the source had at the point of completeness; null if that is unknown.</summary>
    public Commit? Settled { get; init; } = Source;

    /// <summary>Gets the time of that point.</summary>
    public long SettledAtMs { get; init; } = long.MaxValue;

    /// <summary>Gets the settled commit, moved into the copy (KIP-1279); null if there is none to write.</summary>
    public Commit? Wanted =>
        Settled is { Exists: true } source && Copy is { } copy
            ? source with
            {
                Offset = Math.Max(copy.Start, Math.Min(source.Offset, copy.End)),
            }
            : null;
}

/// <summary>Contains what happens to the offsets of one group for one topic.</summary>
/// <param name="Note">The note, which is committed before the writes.</param>
/// <param name="Writes">The partitions that get their wanted commit.</param>
/// <param name="Kept">The partitions in which a client has committed here, and the source has not since.</param>
/// <param name="IsHeld">Whether writes are put off, because the group commits here without membership.</param>
internal sealed record OffsetPlan(OffsetNote Note, IReadOnlyList<OffsetFacts> Writes, IReadOnlyList<OffsetFacts> Kept, bool IsHeld);

/// <summary>
/// Decides which committed offsets are written. What a client has committed here is replaced only by a commit that the source is known to
/// have got later. Pure.
/// </summary>
internal static class OffsetRules
{
    /// <summary>How long a group without members is active after a commit. Flink commits with its checkpoints, minutes apart.</summary>
    public static readonly TimeSpan Activity = TimeSpan.FromMinutes(5);

    // A write whose wait has ended, or that of a replaced coordinator, can still arrive.
    private const int OwnMarks = 4;

    /// <summary>Returns the plan for a group and a topic.</summary>
    /// <param name="note">The recorded note.</param>
    /// <param name="partitions">The partitions that have a commit on either side, in order.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="joinsHere">Whether the group has had members here, so that the coordinator knows when it is active.</param>
    public static OffsetPlan Plan(OffsetNote note, IReadOnlyList<OffsetFacts> partitions, long nowMs, bool joinsHere)
    {
        SortedDictionary<int, PartitionNote> next = [];
        long localAtMs = Math.Min(note.LocalAtMs, nowMs);
        foreach (OffsetFacts facts in partitions)
        {
            PartitionNote before = note.Partitions.GetValueOrDefault(facts.Partition, PartitionNote.Empty),
                seen = next[facts.Partition] = Observe(before, facts);
            if (seen.Local is not null && seen.Local != before.Local)
                localAtMs = nowMs;
        }

        bool isActive =
            !joinsHere && nowMs - localAtMs < Activity.TotalMilliseconds && next.Values.Any(static each => each.Local is not null);
        ILookup<bool, OffsetFacts> differing = partitions
            .Where(each => each.Wanted is { } wanted && wanted != each.Here)
            .ToLookup(each => MayReplace(next[each.Partition], each, localAtMs));
        OffsetFacts[] writes = isActive ? [] : [.. differing[true]];
        foreach (OffsetFacts write in writes)
            next[write.Partition] = Announce(next[write.Partition], write);
        foreach (OffsetFacts facts in partitions.Where(each => next[each.Partition] is { Own.Count: 0, Local: null }))
            next.Remove(facts.Partition);
        return new OffsetPlan(new OffsetNote(localAtMs, next), writes, [.. differing[false]], isActive && differing.Contains(true));
    }

    /// <summary>Returns the plan that writes the commits of a topic again which are the mirror's, and not those of clients here.</summary>
    public static OffsetPlan Renewal(OffsetNote note, IEnumerable<(int Partition, Commit? Here)> commits) =>
        new(
            note,
            [
                .. from each in commits
                where
                    each.Here is { Exists: true } here && note.Partitions.GetValueOrDefault(each.Partition)?.Own.Contains(here.Mark) == true
                select new OffsetFacts(each.Partition, each.Here, each.Here, new CopiedRange(0, long.MaxValue)),
            ],
            Kept: [],
            IsHeld: false
        );

    /// <summary>Returns whether a group has members that consume one of some topics; null if a rebalance hides that.</summary>
    public static bool? Consumes(GroupDescription group, Predicate<string> topics)
    {
        string[] known =
        [
            .. group.Members.SelectMany(static member => member.Subscription.Concat(member.Assignment.Select(static each => each.Topic))),
        ];
        return
            known.Length == 0
            && group is { Members.Count: > 0, ProtocolType: "consumer" or "streams" or "share" }
            && group.State is "PreparingRebalance" or "CompletingRebalance" or "Assigning" or "Reconciling"
            ? null
            : Array.Exists(known, topics);
    }

    // A point from before the local commit differs from what the source had then, and is not later.
    private static bool MayReplace(PartitionNote note, OffsetFacts facts, long localAtMs) =>
        facts.Here is not null && (note.Local is null || (facts.SettledAtMs >= localAtMs && note.SourceThen != facts.Settled!.Value.Mark));

    // The present commit stays among the marks, however many writes are refused.
    private static PartitionNote Announce(PartitionNote note, OffsetFacts write)
    {
        long[] present = note.Local is null && write.Here is { Exists: true } here ? [here.Mark] : [];
        return note with { Own = [.. present.Prepend(write.Wanted!.Value.Mark).Concat(note.Own).Distinct().Take(OwnMarks)] };
    }

    private static PartitionNote Observe(PartitionNote note, OffsetFacts facts) =>
        facts.Here is not { } here ? note
        : !here.Exists || note.Own.Contains(here.Mark) ? new PartitionNote(note.Own, null, null)
        : here.Mark != note.Local ? new PartitionNote([], here.Mark, facts.Source?.Mark)
        : note with { SourceThen = note.SourceThen ?? facts.Source?.Mark };
}
