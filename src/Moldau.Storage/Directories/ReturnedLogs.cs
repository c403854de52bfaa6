using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Storage.Directories;

/// <summary>
/// Holds the marks of the replicas whose logs were found although the cluster had given their directory up. The partition may have gone on
/// from the backup meanwhile, so that such a log may both lack records and have the only copy of others.
/// </summary>
/// <remarks>
/// A mark is the empty file <c>moldau.returned.TOPICID.PARTITION</c> in the log directory, where it outlives the folder of the log. Apache
/// Kafka ignores it. Blocking, and not thread-safe.
/// </remarks>
public sealed class ReturnedLogs
{
    private const string Prefix = "moldau.returned.";

    private readonly Dictionary<(Uuid TopicId, int Partition), ReturnMark> marks = [];

    /// <summary>Returns the mark of a replica; null if it has none.</summary>
    public ReturnMark? Find(Uuid topicId, int partition) =>
        marks.GetValueOrDefault((topicId, partition)) is { IsSet: true } mark ? mark : null;

    /// <summary>Marks a log durably.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public void Mark(PartitionLog log)
    {
        if (Find(log.TopicId, log.Partition.Partition) is not null)
            return;
        var mark = new ReturnMark(
            log.Directory,
            string.Create(CultureInfo.InvariantCulture, $"{Prefix}{log.TopicId}.{log.Partition.Partition}")
        );
        mark.Write();
        marks[(log.TopicId, log.Partition.Partition)] = mark;
    }

    /// <summary>Removes the marks of the replicas that this node no longer has.</summary>
    public void Retain(Func<Uuid, int, bool> isAssigned)
    {
        foreach (((Uuid topicId, int partition), ReturnMark mark) in marks)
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
                name.StartsWith(Prefix, StringComparison.Ordinal)
                && name[Prefix.Length..].Split('.') is [var topic, var number]
                && Uuid.TryParse(topic, out Uuid topicId)
                && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            )
                marks[(topicId, partition)] = new ReturnMark(directory, name);
        }
    }
}
