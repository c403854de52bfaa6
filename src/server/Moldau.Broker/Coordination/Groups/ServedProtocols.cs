using Moldau.Broker.Publishing;
using Moldau.Metadata.Features;
using Moldau.Protocol;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Tells which group protocols the cluster serves.</summary>
/// <param name="metadata">The cluster's metadata.</param>
/// <param name="enabled"><c>group.coordinator.rebalance.protocols</c></param>
internal sealed class ServedProtocols(MetadataCache metadata, IReadOnlyList<string> enabled)
{
    /// <summary>Gets the error for members of consumer groups; NONE if these are served.</summary>
    public ErrorCode ConsumerRefusal => Refuse("consumer", FeatureCatalog.GroupVersion);

    /// <summary>Gets the error for members of share groups; NONE if these are served.</summary>
    public ErrorCode ShareRefusal => Refuse(null, FeatureCatalog.ShareVersion);

    /// <summary>Gets the error for members of streams groups; NONE if these are served.</summary>
    public ErrorCode StreamsRefusal => Refuse("streams", FeatureCatalog.StreamsVersion);

    private ErrorCode Refuse(string? protocol, string feature)
    {
        bool isListed = protocol is null || enabled.Contains(protocol, StringComparer.Ordinal);
        return isListed && metadata.Image.Features.Level(feature) > 0 ? ErrorCode.None : ErrorCode.UnsupportedVersion;
    }
}
