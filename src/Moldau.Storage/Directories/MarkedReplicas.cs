using System.Collections.Immutable;
using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Storage.Directories;

/// <summary>Holds the marks that record one fact about replicas.</summary>
/// <remarks>
/// A mark is the empty file <c>PREFIX.TOPICID.PARTITION</c> in a log directory, where it outlives the folder of the log. Apache Kafka
/// ignores it. Thread-safe; changes block.
/// </remarks>
public sealed class MarkedReplicas(string prefix)
{
    private ImmutableSortedDictionary<(Uuid, int), ReplicaMark> marks = ImmutableSortedDictionary<(Uuid, int), ReplicaMark>.Empty;

    /// <summary>Gets or sets whether the fact holds for every log, which gets its mark when its replica is opened.</summary>
    public bool AreAllDue { get; set; }

    /// <summary>Returns whether the fact holds for a replica that has not been opened.</summary>
    public bool Includes(Uuid topicId, int partition) => AreAllDue || Find(topicId, partition) is not null;

    /// <summary>Returns the mark of a replica; null if it has none.</summary>
    public ReplicaMark? Find(Uuid topicId, int partition) =>
        marks.TryGetValue((topicId, partition), out ReplicaMark? mark) && mark.IsSet ? mark : null;

    /// <summary>Marks a replica durably, in the directory of its log.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public void Mark(Uuid topicId, PartitionLog log)
    {
        int partition = log.Partition.Partition;
        if (Find(topicId, partition) is not null)
            return;
        var mark = new ReplicaMark(log.Directory, string.Create(CultureInfo.InvariantCulture, $"{prefix}{topicId}.{partition}"));
        mark.Write();
        ImmutableInterlocked.Update(ref marks, all => all.SetItem((topicId, partition), mark));
    }

    /// <inheritdoc cref="Mark"/>
    public Task MarkAsync(PartitionLog log) => log.Directory.Scheduler.RunBlockingOn(log.Directory.Path, () => Mark(log.TopicId, log));

    /// <summary>Removes the marks of the replicas that this node no longer has.</summary>
    public void Retain(Func<Uuid, int, bool> isAssigned)
    {
        foreach (((Uuid topicId, int partition), ReplicaMark mark) in marks)
        {
            if (!isAssigned(topicId, partition))
                mark.Remove();
        }
    }

    internal void Load(LogDirectory directory)
    {
        foreach (string name in directory.Files.ListFiles(directory.Path))
        {
            if (
                name.StartsWith(prefix, StringComparison.Ordinal)
                && name[prefix.Length..].Split('.') is [var topic, var number]
                && Uuid.TryParse(topic, out Uuid topicId)
                && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            )
                ImmutableInterlocked.Update(ref marks, all => all.SetItem((topicId, partition), new ReplicaMark(directory, name)));
        }
    }
}
