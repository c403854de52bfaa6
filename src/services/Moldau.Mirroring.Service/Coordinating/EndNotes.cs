using System.Buffers.Binary;
using Moldau.Mirroring.Service.Copying;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>
/// Records the ends of a source that no leader saves with its progress, because the partition is paused, stopped or failing. The plan of
/// a failover then knows them after a restart too. A note has one topic, as pairs of a partition and its end. Pure.
/// </summary>
internal static class EndNotes
{
    private const string Prefix = "ends/";
    private const int EntryBytes = sizeof(int) + sizeof(long);

    /// <summary>Returns the recorded ends of a mirror.</summary>
    public static IEnumerable<KeyValuePair<PartitionKey, long>> Read(CoordinatorState state, string mirror) =>
        from name in NamesIn(state, mirror)
        from entry in state.Note(mirror, name)!.Chunk(EntryBytes)
        select KeyValuePair.Create(
            new PartitionKey(name[Prefix.Length..], BinaryPrimitives.ReadInt32BigEndian(entry)),
            BinaryPrimitives.ReadInt64BigEndian(entry.AsSpan(sizeof(int)))
        );

    /// <summary>Returns the records that bring the notes of a mirror up to date.</summary>
    public static List<StateRecord> Changes(CoordinatorState state, Mirror mirror, IReadOnlyDictionary<PartitionKey, long> ends, long nowMs)
    {
        string name = mirror.Definition.Name;
        Dictionary<string, byte[]> wanted = ends.Where(each => IsUnsaved(state.Positions.GetValueOrDefault(each.Key), each.Value))
            .OrderBy(static each => each.Key.Partition)
            .GroupBy(static each => Prefix + each.Key.TopicId)
            .ToDictionary(static topic => topic.Key, static topic => topic.SelectMany(Entry).ToArray());
        return
        [
            .. from note in wanted.Keys.Union(NamesIn(state, name))
            let value = wanted.GetValueOrDefault(note)
            where !value.AsSpan().SequenceEqual(state.Note(name, note))
            select StateRecord.Note(name, note, value),
        ];

        bool IsUnsaved(CopyPosition? position, long end) =>
            end > (position?.Progress.SourceEnd ?? 0)
            && (
                mirror.IsPaused
                || position is not { Stop: null }
                || nowMs - position.Progress.CompleteAtMs > Limits.ProgressInterval.TotalMilliseconds * 2
            );
    }

    private static IEnumerable<string> NamesIn(CoordinatorState state, string mirror) =>
        state.NotesOf(mirror).Where(static each => each.StartsWith(Prefix, StringComparison.Ordinal));

    private static byte[] Entry(KeyValuePair<PartitionKey, long> end)
    {
        byte[] entry = new byte[EntryBytes];
        BinaryPrimitives.WriteInt32BigEndian(entry, end.Key.Partition);
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(sizeof(int)), end.Value);
        return entry;
    }
}
