using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Tiers;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Contains the writes of the only producer of a partition, which waits for each answer. A tombstone has an empty value.</summary>
internal sealed class KeyLedger(Partition partition, bool keepsTombstones)
{
    private readonly List<(string Key, string Value)> sent = [];
    private readonly SortedDictionary<long, int> acknowledged = [];

    /// <summary>Notes the next write.</summary>
    public void Send(string key, string value) => sent.Add((key, value));

    /// <summary>Notes the offset of the last write; -1 if it was a repetition whose offset the leader has forgotten.</summary>
    public void Acknowledge(long offset)
    {
        if (offset >= 0 && !acknowledged.TryAdd(offset, sent.Count - 1))
            throw new BrokenPromiseException($"{partition}: offset {offset} is acknowledged twice");
    }

    /// <summary>Checks a record that a consumer has got.</summary>
    public void Read(FetchedRecord record)
    {
        (string, string) read = (record.Key!, record.Value!);
        if (acknowledged.TryGetValue(record.Offset, out int write) ? sent[write] != read : !sent.Contains(read))
            throw new BrokenPromiseException($"{partition}: {read} is read at offset {record.Offset}, where it was not written");
    }

    /// <summary>Checks offsets that a consumer has passed without getting a record.</summary>
    public void Skipped(long from, long to)
    {
        foreach ((long offset, int write) in acknowledged.Where(each => each.Key >= from && each.Key < to))
        {
            (string key, string value) = sent[write];
            if (sent.FindLastIndex(each => each.Key == key) == write && (value.Length > 0 || keepsTombstones))
                throw new BrokenPromiseException($"{partition}: a consumer skips offset {offset}, the last write of {key}");
        }
    }

    /// <summary>Checks that a whole replica has the last value of each key, and no key that was deleted.</summary>
    public void Compare(string node, IReadOnlyList<FetchedRecord> content)
    {
        foreach (string key in sent.Select(static each => each.Key).Distinct())
        {
            string written = sent.FindLast(each => each.Key == key).Value,
                read = content.LastOrDefault(each => each.Key == key).Value ?? "";
            if (read != written)
                throw new BrokenPromiseException($"{partition} on {node}: {key} is '{read.TrimEnd()}' instead of '{written.TrimEnd()}'");
        }
    }
}
