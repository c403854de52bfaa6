using Moldau.Protocol;

namespace Moldau.Tiering;

/// <summary>Identifies a partition in the tier. The id tells apart topics that have had the same name.</summary>
public readonly record struct RemotePartition(Uuid TopicId, string Topic, int Partition)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Topic}-{Partition}";
}
