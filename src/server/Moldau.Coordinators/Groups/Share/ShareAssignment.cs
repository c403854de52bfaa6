using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Compares and copies assignments: partitions in ascending order, by topic id.</summary>
internal static class ShareAssignment
{
    public static readonly IReadOnlyDictionary<Uuid, int[]> None = new Dictionary<Uuid, int[]>();

    public static bool IsSame(IReadOnlyDictionary<Uuid, int[]> one, IReadOnlyDictionary<Uuid, int[]> other) =>
        one.Count == other.Count
        && one.All(topic => other.TryGetValue(topic.Key, out int[]? partitions) && partitions.AsSpan().SequenceEqual(topic.Value));
}
