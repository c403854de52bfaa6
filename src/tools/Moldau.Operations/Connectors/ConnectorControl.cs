using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using static Moldau.Operations.Connectors.ConnectApi;

namespace Moldau.Operations.Connectors;

/// <summary>Changes the state of a connector, and waits until the change has taken effect. A worker answers before it has.</summary>
internal sealed class ConnectorControl(string name, ConnectApi connect, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Gets how long a task has to keep its state. It counts as running before it has reached its system.</summary>
    public TimeSpan Settling { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Gets how long to wait for each change of state.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Returns the connector once it is paused. A task that has failed stays so.</summary>
    public async Task<ConnectorStatus> PauseAsync()
    {
        await connect.SendAsync(HttpMethod.Put, PathOf(name, "pause"), null, cancellation);
        return await WaitAsync("paused", static connector => connector.Jobs.All(static job => job.State is "PAUSED" or "FAILED"));
    }

    /// <summary>Returns the connector once its tasks have ended.</summary>
    public async Task<ConnectorStatus> StopAsync()
    {
        await connect.SendAsync(HttpMethod.Put, PathOf(name, "stop"), null, cancellation);
        return await WaitAsync("stopped", static connector => connector.IsStopped);
    }

    /// <summary>Returns the connector once it runs, or has failed.</summary>
    public async Task<ConnectorStatus> ResumeAsync()
    {
        await connect.SendAsync(HttpMethod.Put, PathOf(name, "resume"), null, cancellation);
        return await AwaitStartAsync();
    }

    /// <summary>Returns the connector once it has the state that it is meant to have, or has failed again.</summary>
    public async Task<ConnectorStatus> RestartAsync(bool isOnlyFailed)
    {
        string query = $"?includeTasks=true&onlyFailed={(isOnlyFailed ? "true" : "false")}";
        await connect.SendAsync(HttpMethod.Post, PathOf(name, "restart") + query, null, cancellation);
        await Task.Delay(Settling, connect.Time, cancellation);
        return await WaitAsync("restarted", static connector => !connector.Jobs.Any(static job => job.IsChanging));
    }

    /// <summary>Asks a source of Moldau's worker to read tables again. It returns when the request is stored.</summary>
    public Task SnapshotAsync(IReadOnlyList<string> tables, bool acceptsGap) =>
        connect.SendAsync(
            HttpMethod.Post,
            PathOf(name, "snapshot"),
            new JsonObject { ["tables"] = JsonArrays.Of(tables), ["accept_gap"] = acceptsGap },
            cancellation
        );

    /// <summary>Returns the connector once it runs, or has failed.</summary>
    public async Task<ConnectorStatus> AwaitStartAsync()
    {
        await WaitAsync("started", HasStarted);
        await Task.Delay(Settling, connect.Time, cancellation);
        return await WaitAsync("started", HasStarted);
    }

    /// <summary>Returns the connector once it is in a state.</summary>
    /// <exception cref="KafkaException">It is not within <see cref="Patience"/>.</exception>
    public async Task<ConnectorStatus> WaitAsync(string state, Func<ConnectorStatus, bool> isReached)
    {
        for (long began = connect.Time.GetTimestamp(); ; await Task.Delay(Pause, connect.Time, cancellation))
        {
            ConnectorStatus? connector = await connect.FindAsync(name, cancellation);
            if (connector is not null && isReached(connector))
                return connector;
            if (connect.Time.GetElapsedTime(began) > Patience)
                throw new KafkaException(
                    ErrorCode.InvalidRequest,
                    $"'{name}' at {connect.Address} is not {state} after {Patience.TotalSeconds:0} s, but {connector?.Worst.State ?? "absent"}. Repeat the command to go on"
                );
        }
    }

    private static bool HasStarted(ConnectorStatus connector) =>
        !connector.Worst.IsChanging
        && !connector.Jobs.Any(static job => job.State is "STOPPED" or "PAUSED")
        && (connector.Tasks.Count > 0 || connector.Own.State != "RUNNING");
}
