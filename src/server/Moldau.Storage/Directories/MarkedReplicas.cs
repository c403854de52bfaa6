using System.Collections.Immutable;
using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Storage.Directories;

/// <summary>Holds the marks that record one fact about replicas.</summary>
/// <remarks>
/// A mark is the empty file <c>PREFIX.TOPICID.PARTITION[.NOTE]</c> in a log directory, where it outlives the folder of the log.
/// Apache Kafka ignores it. Thread-safe; changes block.
/// </remarks>
public sealed class MarkedReplicas(string prefix)
{
    private ImmutableSortedDictionary<(Uuid, int), ReplicaMark> marks = ImmutableSortedDictionary<(Uuid, int), ReplicaMark>.Empty;

    /// <summary>Gets or sets whether the fact holds for every log, which gets its mark when its replica is opened.</summary>
    public bool AreAllDue { get; set; }

    /// <summary>Gets the marked replicas.</summary>
    public IEnumerable<(Uuid TopicId, int Partition)> All => marks.Where(static each => each.Value.IsSet).Select(static each => each.Key);

    /// <summary>Returns whether the fact holds for a replica that has not been opened.</summary>
    public bool Includes(Uuid topicId, int partition) => AreAllDue || Find(topicId, partition) is not null;

    /// <summary>Returns the mark of a replica; null if it has none.</summary>
    public ReplicaMark? Find(Uuid topicId, int partition) =>
        marks.TryGetValue((topicId, partition), out ReplicaMark? mark) && mark.IsSet ? mark : null;

    /// <summary>Marks a replica durably, in the directory of its log.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public void Mark(Uuid topicId, PartitionLog log) => MarkIn(log.Directory, topicId, log.Partition.Partition, note: null);

    /// <summary>Marks a replica durably, whether or not it has a log. Replaces the note of an existing mark atomically.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public void MarkIn(LogDirectory directory, Uuid topicId, int partition, string? note)
    {
        ReplicaMark? earlier = Find(topicId, partition);
        if (earlier is not null && earlier.Note == note)
            return;
        string name = string.Create(CultureInfo.InvariantCulture, $"{prefix}{topicId}.{partition}{(note is null ? "" : ".")}{note}");
        var mark = new ReplicaMark(earlier?.Directory ?? directory, name, note);
        mark.Write(earlier);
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
                && name[prefix.Length..].Split('.', 3) is [var topic, var number, .. var note]
                && Uuid.TryParse(topic, out Uuid topicId)
                && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            )
                ImmutableInterlocked.Update(ref marks, all =>
                    all.SetItem((topicId, partition), new ReplicaMark(directory, name, note.FirstOrDefault()))
                );
        }
    }
}
