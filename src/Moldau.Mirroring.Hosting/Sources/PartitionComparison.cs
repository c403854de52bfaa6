using Moldau.Mirroring.Hosting.Stewarding;

namespace Moldau.Mirroring.Hosting.Sources;

/// <summary>Compares a part of a mirror's partition with the source.</summary>
internal static class PartitionComparison
{
    /// <summary>Reads a bounded part of both sides.</summary>
    public static Task<Comparison> RunAsync(MirrorHost host, Steward steward, Mirror mirror, ComparisonRequest part) =>
        throw MirrorException.Invalid($"broker {host.NodeId} cannot compare {part.Topic} of {mirror.Id} in epoch {steward.Epoch}");
}
