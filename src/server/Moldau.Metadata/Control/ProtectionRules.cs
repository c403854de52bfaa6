using Moldau.Metadata.Configuration;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Metadata.Control;

/// <summary>
/// Guards the configs that switch protection on: topic policies and schema validation. Apache Kafka and earlier releases would store and
/// ignore them.
/// </summary>
public static class ProtectionRules
{
    /// <summary>Returns a controller that would enforce neither; null if all do.</summary>
    /// <param name="cluster">The registrations.</param>
    /// <param name="voters">The voters of the quorum, which may not have registered.</param>
    public static int? FindLaxController(ClusterImage cluster, IEnumerable<int> voters) =>
        cluster
            .Controllers.Keys.Union(voters)
            .Where(id => !Enforces(cluster.Controllers.GetValueOrDefault(id)))
            .Select(static id => (int?)id)
            .FirstOrDefault();

    /// <summary>Returns the first key among changes that switches protection on; null if there is none.</summary>
    public static string? FindKey(ConfigResourceType type, IEnumerable<KeyValuePair<string, string>> changed) =>
        changed.FirstOrDefault(each => Protects(type, each.Key, each.Value)).Key;

    /// <summary>Returns the refusal of such a key because of a controller.</summary>
    public static ApiError Refusal(string key, int controller) =>
        new(
            ErrorCode.InvalidConfig,
            $"{key} would not be enforced: controller {controller} runs Apache Kafka or an earlier release of Moldau, or has not registered. "
                + "Upgrade it, or unregister it if it is gone for good."
        );

    private static bool Protects(ConfigResourceType type, string key, string value) =>
        type switch
        {
            ConfigResourceType.Broker => PolicyKeys.IsKey(key),
            ConfigResourceType.Topic => SchemaKeys.TurnsOn(key, value),
            _ => false,
        };

    private static bool Enforces(ControllerRegistration? controller) =>
        controller?.SupportedFeatures.GetValueOrDefault(FeatureCatalog.MoldauVersion).Max >= FeatureCatalog.MoldauWithPolicies;
}
