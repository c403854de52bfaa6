using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Represents how long requests wait for the tier. Both times can change while the node runs.</summary>
internal sealed class TierTimeouts(Func<ConfigValues> values)
{
    /// <summary>The defaults of the keys.</summary>
    public static readonly TierTimeouts Default = new(static () => ConfigValues.Parse(ConfigCatalog.Broker, []));

    /// <summary>Gets <c>remote.fetch.max.wait.ms</c>.</summary>
    public TimeSpan Fetch => TimeSpan.FromMilliseconds(values().Get(RemoteStorageKeys.RemoteFetchMaxWaitMs));

    /// <summary>Gets <c>remote.list.offsets.request.timeout.ms</c>, as far as a timer reaches.</summary>
    public TimeSpan Search =>
        TimeSpan.FromMilliseconds(Math.Min(int.MaxValue, values().Get(RemoteStorageKeys.RemoteListOffsetsRequestTimeoutMs)));

    /// <summary>Returns the times that are in effect on a node.</summary>
    public static TierTimeouts Of(DynamicConfig config) => new(() => config.Current.Values);
}
