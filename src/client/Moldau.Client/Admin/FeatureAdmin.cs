using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Defines the permitted direction of a feature update. The values are those of the Kafka protocol.</summary>
public enum FeatureMove : sbyte
{
    /// <summary>Only to a higher level.</summary>
    Upgrade = 1,

    /// <summary>To a lower level, if no metadata is lost.</summary>
    SafeDowngrade = 2,

    /// <summary>To a lower level, even if metadata is lost.</summary>
    UnsafeDowngrade = 3,
}

/// <summary>Represents the new level of a feature.</summary>
/// <param name="Name">The name of the feature.</param>
/// <param name="Level">The new level; 0 disables the feature.</param>
/// <param name="Move">The permitted direction.</param>
public sealed record FeatureUpdate(string Name, short Level, FeatureMove Move);

/// <summary>Represents the feature levels of a cluster (KIP-584).</summary>
/// <param name="Finalized">The levels that all brokers use.</param>
/// <param name="Epoch">The epoch of <paramref name="Finalized"/>, which increases with each change; -1 if unknown.</param>
/// <param name="Supported">The levels that the broker supports which has answered.</param>
public sealed record FeatureDescription(IReadOnlyList<FeatureLevel> Finalized, long Epoch, IReadOnlyList<FeatureLevel> Supported);

/// <summary>Describes and changes the feature levels of the cluster (KIP-584). See <see cref="AdminClient"/>.</summary>
public sealed class FeatureAdmin
{
    private readonly Cluster cluster;
    private readonly AdminRequests requests;

    internal FeatureAdmin(Cluster cluster, AdminRequests requests)
    {
        this.cluster = cluster;
        this.requests = requests;
    }

    /// <summary>Returns the present feature levels (ApiVersions).</summary>
    /// <param name="broker">The id of the broker whose supported levels to return; null for any broker.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The broker cannot be reached.</exception>
    public Task<FeatureDescription> DescribeAsync(int? broker = null, CancellationToken cancellation = default) =>
        cluster.Retries.RunAsync(
            "features",
            cluster.Options.OperationTimeout,
            async token =>
            {
                KafkaConnection connection = broker is { } id
                    ? await cluster.BrokerAsync(id, token)
                    : await cluster.AnyAsync(isRepeated: false, token);
                // The versions of the connection are as old as the connection.
                ApiVersionSet current = await Handshake.RepeatAsync(connection, cluster.Options.RequestTimeout, token);
                return new FeatureDescription(current.Finalized, current.FinalizedEpoch, current.Supported);
            },
            cancellation
        );

    /// <summary>Changes feature levels (UpdateFeatures). If one update is refused, none is applied.</summary>
    /// <param name="updates">The new levels.</param>
    /// <param name="validateOnly">Whether to check the updates without applying them.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">An update was refused. The message names the feature.</exception>
    public async Task UpdateAsync(
        IReadOnlyCollection<FeatureUpdate> updates,
        bool validateOnly = false,
        CancellationToken cancellation = default
    )
    {
        UpdateFeaturesResponse response = await requests.AnyAsync(
            "feature levels",
            ApiKey.UpdateFeatures,
            version => Request(version, updates, validateOnly),
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, "feature levels", response.ErrorMessage);
    }

    private UpdateFeaturesRequest Request(short version, IReadOnlyCollection<FeatureUpdate> updates, bool validateOnly)
    {
        if (version == 0 && validateOnly)
            throw new KafkaException(ErrorCode.UnsupportedVersion, "this broker cannot validate feature levels without changing them");
        var request = new UpdateFeaturesRequest { TimeoutMs = requests.TimeoutMs, ValidateOnly = validateOnly };
        foreach (FeatureUpdate update in updates)
        {
            UpdateFeaturesRequest.FeatureUpdateKey entry = request.FeatureUpdates.Add();
            entry.Feature = update.Name;
            entry.MaxVersionLevel = update.Level;
            if (version == 0)
                entry.AllowDowngrade = update.Move != FeatureMove.Upgrade;
            else
                entry.UpgradeType = (sbyte)update.Move;
        }

        return request;
    }
}
