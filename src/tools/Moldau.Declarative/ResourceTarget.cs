using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Declarative;

/// <summary>Sends a request to a schema registry. Returns null if the registry does not have what the path names.</summary>
/// <exception cref="KafkaException">The registry refuses the request, or does not answer.</exception>
internal delegate Task<JsonElement?> RegistryCall(HttpMethod method, string path, JsonObject? body = null);

/// <summary>Represents the cluster whose resources are read and changed.</summary>
internal sealed record ResourceTarget(KafkaClient Client, CancellationToken Cancellation)
{
    private Task<ClusterDescription>? cluster;
    private Task<IReadOnlyList<ConfigEntry>?>? settings;
    private Task<IReadOnlyList<AclOperation>>? allowed;

    public AdminClient Admin => Client.Admin;

    /// <summary>Gets how messages name the connection.</summary>
    public string Address { get; init; } = "the broker";

    /// <summary>Gets the schema registry; null if there is none.</summary>
    public RegistryCall? Registry { get; init; }

    /// <summary>Gets the principal of the client; null if it is not known, as with a certificate or a token.</summary>
    public string? Caller { get; init; }

    /// <summary>Gets the action that is told what is left out, and why.</summary>
    public required Action<string> Warn { get; init; }

    /// <summary>Returns the brokers, which are read once.</summary>
    public Task<ClusterDescription> DescribeAsync() => cluster ??= Admin.Cluster.DescribeAsync(Cancellation);

    /// <summary>
    /// Returns whether the caller has a permission on the cluster. Ask before a request that a plan can do without: a refusal is audited, and
    /// looks like a missing ACL.
    /// </summary>
    public async Task<bool> MayAsync(AclOperation operation)
    {
        try
        {
            return (await (allowed ??= Admin.Acls.ClusterOperationsAsync(Cancellation))).Contains(operation);
        }
        catch (KafkaException old) when (old.Code == ErrorCode.UnsupportedVersion)
        {
            return true;
        }
    }

    /// <summary>Returns the configuration of one broker, which is read once; null if the caller may not read it.</summary>
    public Task<IReadOnlyList<ConfigEntry>?> SettingsAsync() => settings ??= ReadSettingsAsync();

    /// <summary>Returns the value of a key on one broker; null if it has none, or the caller may not read it.</summary>
    public async Task<string?> SettingAsync(string key) => (await SettingsAsync())?.FirstOrDefault(entry => entry.Name == key)?.Value;

    private async Task<IReadOnlyList<ConfigEntry>?> ReadSettingsAsync()
    {
        if (!await MayAsync(AclOperation.DescribeConfigs))
            return null;
        try
        {
            var broker = new ConfigResource(ConfigResourceType.Broker, $"{(await DescribeAsync()).Brokers[0].Id}");
            return await Admin.Configs.DescribeAsync(broker, cancellation: Cancellation);
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            return null;
        }
    }
}
