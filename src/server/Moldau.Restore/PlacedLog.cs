using System.Security.Cryptography;
using System.Text;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Recovery.Refills;
using Moldau.Metadata;
using Moldau.Protocol;

namespace Moldau.Restore;

/// <summary>Represents a partition with the nodes of its replicas.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Source">The saved log.</param>
/// <param name="Replicas">The ids of the nodes.</param>
internal sealed record PlacedLog(TopicSource Topic, LogSource Source, int[] Replicas)
{
    /// <summary>Gets the name of the partition.</summary>
    public TopicPartition Name => new(Topic.Topic.Name, Source.Log.Partition.Partition);

    /// <summary>Gets what adds records to the log; null if nothing does.</summary>
    public ILogSupplement? Supplement { get; init; }

    /// <summary>Gets whether the first part has batches from before the start of the log, which are left out.</summary>
    public bool IsTrimmed => Source.Parts.Take(1).Any(first => first.StartOffset < Source.Log.StartOffset);

    /// <summary>
    /// Returns a fingerprint for each part, which covers all bytes of the log up to its end. Two restores with the same fingerprint write
    /// the same records up to there. None for a log that does not consist of downloads alone, or whose completeness cannot be checked.
    /// </summary>
    public IEnumerable<string> Fingerprints()
    {
        if (!Source.Remote.IsEmpty || TopicNames.IsInternal(Name.Topic) || Supplement is not null || (IsTrimmed && Topic.NeedsDisk))
            yield break;
        string last = $"{Topic.Topic.Id} {Name} {Source.Log.StartOffset}";
        foreach (LogPart part in Source.Parts.TakeWhile(each => each.EndOffset <= Source.Log.EndOffset))
            yield return last = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{last} {part.Name}")), 0, 16);
    }
}
