using Moldau.Insight;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>Creates the events for changes of configs. They hide the values that DescribeConfigs hides.</summary>
internal static class ConfigEvents
{
    private const string AllBrokers = "(all)";

    public static IEnumerable<Occurrence> Of(AlterConfigsRequest request, AlterConfigsResponse response)
    {
        HashSet<(sbyte, string)> done =
        [
            .. response.Responses.Where(static each => each.ErrorCode == 0).Select(static each => (each.ResourceType, each.ResourceName)),
        ];
        return from resource in request.Resources
            where done.Remove((resource.ResourceType, resource.ResourceName))
            let type = (ConfigResourceType)resource.ResourceType
            let settings = EventText.ListOf(resource.Configs, config => $"{config.Name}={Shown(type, config.Name, config.Value)}")
            select Changed(type, resource.ResourceName, $"all settings replaced by {(settings.Length > 0 ? settings : "none")}");
    }

    public static IEnumerable<Occurrence> Of(IncrementalAlterConfigsRequest request, IncrementalAlterConfigsResponse response)
    {
        HashSet<(sbyte, string)> done =
        [
            .. response.Responses.Where(static each => each.ErrorCode == 0).Select(static each => (each.ResourceType, each.ResourceName)),
        ];
        return from resource in request.Resources
            where resource.Configs.Count > 0 && done.Remove((resource.ResourceType, resource.ResourceName))
            let type = (ConfigResourceType)resource.ResourceType
            select Changed(type, resource.ResourceName, EventText.ListOf(resource.Configs, config => TextOf(type, config)));
    }

    private static string TextOf(ConfigResourceType type, IncrementalAlterConfigsRequest.AlterableConfig config) =>
        config.ConfigOperation switch
        {
            0 => $"{config.Name}={Shown(type, config.Name, config.Value)}",
            1 => $"{config.Name} reset",
            2 => $"{config.Name}+={Shown(type, config.Name, config.Value)}",
            _ => $"{config.Name}-={Shown(type, config.Name, config.Value)}",
        };

    // Only brokers have secrets, and accept unknown keys, which may be secrets too.
    private static string? Shown(ConfigResourceType type, string name, string? value) =>
        type != ConfigResourceType.Broker || DynamicKeys.Find(name) is { IsSensitive: false } ? value : "[hidden]";

    private static Occurrence Changed(ConfigResourceType type, string name, string change) =>
        type switch
        {
            ConfigResourceType.Topic => EventCatalog.TopicChanged.Of(name).With(EventField.Change, change),
            ConfigResourceType.Group => EventCatalog.GroupChanged.Of(name).With(EventField.Change, change),
            ConfigResourceType.Broker => OfBroker(name.Length > 0 ? name : AllBrokers, change),
            ConfigResourceType.BrokerLogger => OfBroker(name, $"log levels: {change}"),
            _ => OfBroker(AllBrokers, $"client metrics subscription {name}: {change}"),
        };

    private static Occurrence OfBroker(string broker, string change) =>
        EventCatalog.BrokerChanged.Of(broker).With(EventField.Change, change);
}
