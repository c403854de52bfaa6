using System.Globalization;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Defines the types of resources with a configuration. The values are those of the Kafka protocol.</summary>
public enum ConfigResourceType : sbyte
{
    /// <summary>A topic. The resource name is the topic name.</summary>
    Topic = 2,

    /// <summary>A broker. The resource name is the node id, or empty for the cluster-wide default.</summary>
    Broker = 4,

    /// <summary>The log levels of a broker. The resource name is the node id.</summary>
    BrokerLogger = 8,

    /// <summary>A subscription to client metrics (KIP-714).</summary>
    ClientMetrics = 16,

    /// <summary>A group (KIP-848). The resource name is the group id.</summary>
    Group = 32,
}

/// <summary>Represents a resource with a configuration.</summary>
/// <param name="Type">The type of the resource.</param>
/// <param name="Name">The name of the resource.</param>
public sealed record ConfigResource(ConfigResourceType Type, string Name);

/// <summary>Defines the sources of configuration values. The values are those of the Kafka protocol.</summary>
public enum ConfigSource : sbyte
{
    /// <summary>The broker does not return the source.</summary>
    Unknown = 0,

    /// <summary>Set for the topic.</summary>
    DynamicTopic = 1,

    /// <summary>Set for the broker at run time.</summary>
    DynamicBroker = 2,

    /// <summary>Set for all brokers at run time.</summary>
    DynamicDefaultBroker = 3,

    /// <summary>Set in the configuration file of the broker.</summary>
    StaticBroker = 4,

    /// <summary>The default value.</summary>
    Default = 5,

    /// <summary>Set for a logger of the broker.</summary>
    DynamicBrokerLogger = 6,

    /// <summary>Set for the subscription to client metrics.</summary>
    ClientMetrics = 7,

    /// <summary>Set for the group.</summary>
    Group = 8,
}

/// <summary>Represents a configuration value.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The value; null if it is sensitive or not set.</param>
/// <param name="Source">The source of the value.</param>
/// <param name="IsReadOnly">Whether the value cannot be changed at run time.</param>
/// <param name="IsSensitive">Whether the broker hides the value.</param>
/// <param name="Synonyms">All values that are set for the key, starting with the effective one.</param>
/// <param name="Documentation">The description of the key, if it was requested.</param>
public sealed record ConfigEntry(
    string Name,
    string? Value,
    ConfigSource Source,
    bool IsReadOnly,
    bool IsSensitive,
    IReadOnlyList<ConfigSynonym> Synonyms,
    string? Documentation
);

/// <summary>Represents a value for a key from one of its sources.</summary>
/// <param name="Name">The key in that source, which can differ.</param>
/// <param name="Value">The value.</param>
/// <param name="Source">The source.</param>
public sealed record ConfigSynonym(string Name, string? Value, ConfigSource Source);

/// <summary>Defines how a configuration value is changed. The values are those of the Kafka protocol.</summary>
public enum ConfigOperation : sbyte
{
    /// <summary>Sets the value.</summary>
    Set = 0,

    /// <summary>Restores the default.</summary>
    Delete = 1,

    /// <summary>Adds an element to a list.</summary>
    Append = 2,

    /// <summary>Removes an element from a list.</summary>
    Subtract = 3,
}

/// <summary>Represents the change of a configuration value.</summary>
/// <param name="Name">The key.</param>
/// <param name="Operation">The operation.</param>
/// <param name="Value">The new value or the list element; null for <see cref="ConfigOperation.Delete"/>.</param>
public sealed record ConfigChange(string Name, ConfigOperation Operation, string? Value);

/// <summary>Describes and changes the configuration of topics, brokers, groups and client metrics. See <see cref="AdminClient"/>.</summary>
public sealed class ConfigAdmin
{
    private readonly AdminRequests requests;

    internal ConfigAdmin(AdminRequests requests) => this.requests = requests;

    /// <summary>Returns the configuration of a resource, ordered by key (DescribeConfigs).</summary>
    /// <param name="resource">The resource.</param>
    /// <param name="documentation">Whether to request the descriptions of the keys.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The resource does not exist, or the broker cannot be reached.</exception>
    public async Task<IReadOnlyList<ConfigEntry>> DescribeAsync(
        ConfigResource resource,
        bool documentation = false,
        CancellationToken cancellation = default
    )
    {
        DescribeConfigsResponse response = await SendAsync(
            $"configuration of {Text(resource)}",
            resource,
            ApiKey.DescribeConfigs,
            version =>
            {
                var request = new DescribeConfigsRequest { IncludeSynonyms = true, IncludeDocumentation = documentation && version >= 3 };
                DescribeConfigsRequest.DescribeConfigsResource entry = request.Resources.Add();
                entry.ResourceType = (sbyte)resource.Type;
                entry.ResourceName = resource.Name;
                entry.ConfigurationKeys = null;
                return request;
            },
            static (DescribeConfigsResponse response) => response.Results.Count == 1 ? ErrorCode.None : ErrorCode.UnknownServerError,
            cancellation
        );
        DescribeConfigsResponse.DescribeConfigsResult result = response.Results[0];
        if (result.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)result.ErrorCode, $"configuration of {Text(resource)}", result.ErrorMessage);
        List<ConfigEntry> entries = [.. result.Configs.Select(Read)];
        entries.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return entries;
    }

    /// <summary>
    /// Returns the values of some keys for several topics with one request (DescribeConfigs). Topics that do not exist are omitted.
    /// </summary>
    /// <param name="topics">The names of the topics.</param>
    /// <param name="keys">The configuration keys.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">No broker can be reached.</exception>
    public Task<IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>> DescribeTopicsAsync(
        IReadOnlyCollection<string> topics,
        IReadOnlyCollection<string> keys,
        CancellationToken cancellation = default
    ) => DescribeKeysAsync(topics, keys, cancellation);

    /// <summary>As <see cref="DescribeTopicsAsync"/>, and for all keys if they are null.</summary>
    internal async Task<IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>> DescribeKeysAsync(
        IReadOnlyCollection<string> topics,
        IReadOnlyCollection<string>? keys,
        CancellationToken cancellation
    )
    {
        DescribeConfigsResponse response = await requests.AnyAsync(
            "configuration of topics",
            ApiKey.DescribeConfigs,
            _ =>
            {
                var request = new DescribeConfigsRequest();
                foreach (string topic in topics)
                {
                    DescribeConfigsRequest.DescribeConfigsResource entry = request.Resources.Add();
                    entry.ResourceType = (sbyte)ConfigResourceType.Topic;
                    entry.ResourceName = topic;
                    entry.ConfigurationKeys = keys is null ? null : [.. keys];
                }

                return request;
            },
            static (DescribeConfigsResponse _) => ErrorCode.None,
            cancellation
        );
        return response
            .Results.Where(static result => result.ErrorCode == 0)
            .DistinctBy(static result => result.ResourceName)
            .ToDictionary(
                static result => result.ResourceName,
                static result => (IReadOnlyList<ConfigEntry>)[.. result.Configs.Select(Read)],
                StringComparer.Ordinal
            );
    }

    /// <summary>
    /// Returns a number that each change of some keys raises (docs/design/services.md#consent); null from Apache Kafka and earlier
    /// releases. Each broker has its own numbers.
    /// </summary>
    /// <exception cref="KafkaException">The broker cannot be reached, or refuses.</exception>
    internal async Task<long?> LastChangeAsync(
        int broker,
        ConfigResource resource,
        IEnumerable<string> keys,
        CancellationToken cancellation
    )
    {
        const short FirstVersionWithTags = 4;
        string subject = $"configuration of {Text(resource)}";
        DescribeConfigsResponse response = await requests.BrokerAsync(
            subject,
            broker,
            ApiKey.DescribeConfigs,
            version =>
            {
                var request = new DescribeConfigsRequest();
                request.IncludeLastChange = version >= FirstVersionWithTags;
                DescribeConfigsRequest.DescribeConfigsResource entry = request.Resources.Add();
                (entry.ResourceType, entry.ResourceName, entry.ConfigurationKeys) = ((sbyte)resource.Type, resource.Name, [.. keys]);
                return request;
            },
            static (DescribeConfigsResponse response) =>
                response.Results is [var only] ? AdminRequests.Retriable(only.ErrorCode) : ErrorCode.UnknownServerError,
            cancellation
        );
        DescribeConfigsResponse.DescribeConfigsResult result = response.Results[0];
        return result.ErrorCode == 0
            ? result.LastChange
            : throw KafkaException.Of((ErrorCode)result.ErrorCode, subject, result.ErrorMessage);
    }

    /// <summary>Changes the configuration of a resource (IncrementalAlterConfigs).</summary>
    /// <param name="resource">The resource.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="validateOnly">Whether to check the changes without applying them.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">A value is invalid, or the resource does not exist.</exception>
    public Task AlterAsync(
        ConfigResource resource,
        IReadOnlyCollection<ConfigChange> changes,
        bool validateOnly = false,
        CancellationToken cancellation = default
    ) => AlterWithWarningAsync(resource, changes, validateOnly, cancellation);

    /// <summary>As <see cref="AlterAsync"/>. Returns why an accepted value does not work yet; null if the broker says nothing.</summary>
    internal async Task<string?> AlterWithWarningAsync(
        ConfigResource resource,
        IReadOnlyCollection<ConfigChange> changes,
        bool validateOnly,
        CancellationToken cancellation
    )
    {
        IncrementalAlterConfigsResponse response = await SendAsync(
            $"configuration of {Text(resource)}",
            resource,
            ApiKey.IncrementalAlterConfigs,
            _ =>
            {
                var request = new IncrementalAlterConfigsRequest { ValidateOnly = validateOnly };
                IncrementalAlterConfigsRequest.AlterConfigsResource entry = request.Resources.Add();
                entry.ResourceType = (sbyte)resource.Type;
                entry.ResourceName = resource.Name;
                foreach (ConfigChange change in changes)
                {
                    IncrementalAlterConfigsRequest.AlterableConfig config = entry.Configs.Add();
                    config.Name = change.Name;
                    config.ConfigOperation = (sbyte)change.Operation;
                    config.Value = change.Value;
                }

                return request;
            },
            // Retries do not help if the topic does not exist.
            static (IncrementalAlterConfigsResponse response) =>
                response
                    .Responses.Select(static each => AdminRequests.Retriable(each.ErrorCode))
                    .FirstOrDefault(static error => error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition)),
            cancellation
        );
        foreach (IncrementalAlterConfigsResponse.AlterConfigsResourceResponse result in response.Responses)
        {
            if (result.ErrorCode != 0)
                throw KafkaException.Of((ErrorCode)result.ErrorCode, $"configuration of {Text(resource)}", result.ErrorMessage);
        }

        return response.Responses is [var only] ? only.Warning : null;
    }

    /// <summary>
    /// Returns the resources that can have a configuration (ListConfigResources, KIP-1142). Brokers that support only version 0 of the
    /// request list only client metrics.
    /// </summary>
    /// <param name="types">The types of resources; empty for all.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The broker does not support a type.</exception>
    public async Task<IReadOnlyList<ConfigResource>> ListAsync(
        IReadOnlyCollection<ConfigResourceType> types,
        CancellationToken cancellation = default
    )
    {
        ListConfigResourcesResponse response = await requests.AnyAsync(
            "configured resources",
            ApiKey.ListConfigResources,
            version =>
                version > 0 || types.All(static type => type == ConfigResourceType.ClientMetrics)
                    ? new ListConfigResourcesRequest { ResourceTypes = [.. types.Select(static type => (sbyte)type)] }
                    : throw new KafkaException(ErrorCode.UnsupportedVersion, "this broker can list only client metrics"),
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return
        [
            .. response.ConfigResources.Select(static each => new ConfigResource((ConfigResourceType)each.ResourceType, each.ResourceName)),
        ];
    }

    // Only the broker itself knows the values in its configuration file.
    private Task<TResponse> SendAsync<TResponse>(
        string what,
        ConfigResource resource,
        ApiKey api,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() =>
        resource.Type is ConfigResourceType.Broker or ConfigResourceType.BrokerLogger
        && int.TryParse(resource.Name, NumberStyles.None, CultureInfo.InvariantCulture, out int broker)
            ? requests.BrokerAsync(what, broker, api, make, error, cancellation)
            : requests.AnyAsync(what, api, make, error, cancellation);

    private static ConfigEntry Read(DescribeConfigsResponse.DescribeConfigsResourceResult config) =>
        new(
            config.Name,
            config.Value,
            (ConfigSource)Math.Max((sbyte)0, config.ConfigSource),
            config.ReadOnly,
            config.IsSensitive,
            [.. config.Synonyms.Select(each => new ConfigSynonym(each.Name, each.Value, (ConfigSource)each.Source))],
            config.Documentation
        );

    private static string Text(ConfigResource resource) =>
        resource switch
        {
            { Type: ConfigResourceType.Broker, Name: "" } => "the cluster's brokers",
            { Type: ConfigResourceType.Topic } => $"topic '{resource.Name}'",
            { Type: ConfigResourceType.Group } => $"group '{resource.Name}'",
            { Type: ConfigResourceType.ClientMetrics } => $"client metrics '{resource.Name}'",
            _ => $"broker {resource.Name}",
        };
}
