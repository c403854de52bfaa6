using System.Collections.Immutable;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Metadata.Policies;

namespace Moldau.Metadata.Control;

/// <summary>Gives the handlers that shape topics their <see cref="PolicyJudge"/>. Keeps no state but the parsed form of the policies.</summary>
internal sealed class PolicyControl(ControllerOptions options, ControllerState state)
{
    private ImmutableSortedDictionary<string, string>? parsedFrom;
    private TopicPolicies policies = new([]);

    /// <summary>Returns the judge for one request.</summary>
    internal PolicyJudge Begin()
    {
        MetadataImage image = state.Image;
        ImmutableSortedDictionary<string, string> cluster = image.Configs.Of(ConfigResource.ClusterDefault);
        if (!ReferenceEquals(cluster, parsedFrom))
        {
            policies = TopicPolicies.Of(cluster);
            parsedFrom = cluster;
        }

        Dictionary<string, string?>? inherited = null;
        string? Inherited(ConfigKey key)
        {
            inherited ??= options
                .ConfigRules.EffectiveTopicConfigs(
                    ImmutableDictionary<string, string>.Empty,
                    image.Configs.Of(ConfigResource.Broker(options.NodeId)),
                    cluster
                )
                .ToDictionary(static each => each.Name, static each => each.Value, StringComparer.Ordinal);
            return inherited.GetValueOrDefault(key.Name, key.DefaultText);
        }

        return new PolicyJudge(image, policies, Inherited);
    }
}
