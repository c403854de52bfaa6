using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Node.Inheriting;

/// <summary>
/// Completes the configuration of a broker with the cluster-wide settings that it has inherited when it was new
/// (docs/design/services.md#inherited-settings). Settings that it cannot use are left out until its next start, because a broker that does
/// not start costs replicas. Not thread-safe.
/// </summary>
/// <param name="own">The node's own configuration.</param>
/// <param name="files">The file system.</param>
/// <param name="scheduler">Runs what blocks.</param>
/// <param name="logger">The log.</param>
internal sealed class Inheritance(NodeOptions own, IFileSystem files, IScheduler scheduler, ILogger logger)
{
    private NodeOptions? completed;
    private bool hasInherited;

    /// <summary>Gets the kinds of stores that the host adds.</summary>
    public IReadOnlyList<IStoreProvider> StoreProviders { get; init; } = [];

    /// <summary>Gets the configuration with the inherited settings that the node can use.</summary>
    public NodeOptions Options => completed ?? own;

    private InheritedFile File => new(files, own.MetadataLogDir);

    /// <summary>Adds what the node has inherited at an earlier start.</summary>
    public async Task LoadAsync(CancellationToken cancellation)
    {
        if (own.LogDirs.Count == 0 || !NodeRoles.OrBoth(own.Values).IsBroker)
            return;
        try
        {
            if (File.Read() is { } inherited)
                await ApplyAsync(inherited, cancellation);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // If the whole directory has failed, the start ends with that.
            logger.InheritedSettingsUnused(own.NodeId, InheritedFile.Name, unreadable.Message);
        }
    }

    /// <summary>Inherits from the other brokers, at most once. Returns whether <see cref="Options"/> has changed.</summary>
    /// <param name="node">The node, which has the metadata up to its registration.</param>
    /// <param name="clusterId">The id of its cluster.</param>
    /// <param name="cancellation">Cancelled with the start.</param>
    /// <exception cref="IOException">The disk has failed.</exception>
    public async Task<bool> LearnAsync(NodeContext node, string clusterId, CancellationToken cancellation)
    {
        if (hasInherited || await new SettingsInquiry(node).RunAsync(cancellation) is not { Count: > 0 } inherited)
            return false;
        await scheduler.RunBlocking(() => File.Write(clusterId, inherited));
        await ApplyAsync(inherited, cancellation);
        return completed is not null;
    }

    private async Task ApplyAsync(Dictionary<string, string> inherited, CancellationToken cancellation)
    {
        hasInherited = true;
        foreach (SettingGroup group in own.SettingGroups)
        {
            if (!group.IsOpen(Options.Values) || !inherited.ContainsKey(group.Switch.Name))
                continue;
            try
            {
                ConfigValues values = ClusterWideSettings.With(Options.Values, group, inherited);
                Check(values);
                if (group == SettingGroup.Store)
                    await CheckStoreAsync(values, cancellation);
                completed = own with { Values = values };
                string keys = string.Join(", ", group.Keys.Where(inherited.ContainsKey).Select(key => $"{key}={inherited[key]}"));
                logger.SettingsInherited(own.NodeId, keys);
            }
            catch (Exception e) when (e is ConfigException or ObjectStoreException)
            {
                logger.InheritedSettingsUnused(own.NodeId, group.Name, e.Message);
            }
        }
    }

    // What the start checks of these keys in the node's own configuration.
    private void Check(ConfigValues values)
    {
        AuthorizerOptions.From(values);
        BackupOptions.From(values);
        Array.ForEach(StoreOptions.OpenOrigins(values, scheduler, StoreProviders), static origin => origin.Dispose());
        if (!SettingGroup.Store.IsOn(values))
            return;
        SegmentObjectOptions.From(values);
        RemoteLogTopicOptions.From(values);
        if (CrossChecks.Objection(new ConfigLayers(values.Given)) is { } objection)
            throw objection;
    }

    // The same address may be another store on this machine, such as a mount point without its volume. Once the node has used the store,
    // it counts as a configured one.
    private async Task CheckStoreAsync(ConfigValues values, CancellationToken cancellation)
    {
        using IObjectStore? store = StoreOptions.Open(values, scheduler, StoreProviders);
        if (store is null || new ClaimMemory(files, own.MetadataLogDir).FindClaimant() is not null)
            return;
        using var late = new CancellationTokenSource(StorePart.ProbeTime, scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            await StoreCheck.ProbeAsync(store, either.Token);
            string? owner = await StoreClaim.ReadOwnerAsync(store, either.Token);
            // At the first start of a cluster, the other broker may be about to write it.
            if (owner is null)
            {
                await scheduler.Delay(StorePart.ProbeTime / 4, either.Token);
                owner = await StoreClaim.ReadOwnerAsync(store, either.Token);
            }

            if (owner is null || owner != File.ClusterId)
            {
                throw new ObjectStoreException(
                    ObjectStoreFailure.NoSuchStore,
                    $"on this machine, {store.Address} has no object {StoreClaim.Key} with the id of the cluster; mount its volume"
                );
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ObjectStoreException(
                ObjectStoreFailure.Unavailable,
                $"the object store {store.Address} has not answered within {StorePart.ProbeTime.TotalSeconds} s"
            );
        }
    }
}
