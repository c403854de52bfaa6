using System.Collections.Immutable;
using Moldau.Broker.Controllers;
using Moldau.Broker.Quorum;
using Moldau.Metadata;

namespace Moldau.Broker.Tests.Controllers;

/// <summary>A metadata log in memory that commits at once, or when a test says so.</summary>
internal sealed class MemoryMetadataWriter : IMetadataWriter
{
    private readonly BatchAccumulator accumulator = new(() => 1_000, static () => { });

    /// <summary>The controller to report commits to.</summary>
    public ControllerLoop Loop { get; set; } = null!;

    /// <summary>Whether appends wait for <see cref="Commit"/>.</summary>
    public bool IsHeld { get; set; }

    /// <summary>The number of appends.</summary>
    public int Count { get; private set; }

    /// <summary>The appends that are not committed.</summary>
    public List<PreparedAppend> Uncommitted { get; } = [];

    public ImmutableArray<int> VoterIds => [1];

    public short KRaftVersion { get; set; } = 1;

    public bool HasRoom => accumulator.HasRoom;

    /// <summary>Makes this node the leader of an epoch that starts with one control record.</summary>
    public void Open(int epoch, long endOffset) => accumulator.Open(epoch, endOffset, 1);

    /// <summary>Ends this node's leadership.</summary>
    public void Close(int epoch) => accumulator.Close(epoch);

    public long? NextOffset(int epoch) => accumulator.NextOffset(epoch);

    public PreparedAppend? Prepare(int epoch, IReadOnlyList<MetadataRecord> records, bool isAtomic) =>
        accumulator.Prepare(epoch, records, isAtomic);

    public bool TryAppend(PreparedAppend prepared)
    {
        accumulator.Append(prepared);
        Uncommitted.Add(prepared);
        Count++;
        if (!IsHeld)
            Commit();
        return true;
    }

    /// <summary>Commits all appends.</summary>
    public void Commit()
    {
        accumulator.Drain();
        PreparedAppend[] committed = [.. Uncommitted];
        Uncommitted.Clear();
        foreach (PreparedAppend append in committed)
            _ = Loop.CommittedAsync(append.Records, append.BaseOffset, append.LastOffset);
    }
}
