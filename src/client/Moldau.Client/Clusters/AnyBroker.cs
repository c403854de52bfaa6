using Moldau.Client.Connections;
using Moldau.Client.Waiting;

namespace Moldau.Client.Clusters;

/// <summary>
/// Asks any broker about the cluster. If it cannot be reached, does not respond soon or may be frozen, another one is asked too,
/// and repeated questions reach different brokers. Thread-safe.
/// </summary>
internal sealed class AnyBroker(Cluster cluster)
{
    private volatile bool hasAsked;

    /// <summary>Returns the first response.</summary>
    /// <param name="ask">Sends the request on a connection.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">No broker responds.</exception>
    public async Task<TResponse> AskAsync<TResponse>(Func<KafkaConnection, Task<TResponse>> ask, CancellationToken cancellation)
    {
        List<KafkaConnection> asked = [];
        CancellationToken silence = cluster.Silent.NextFound;
        Task<TResponse> answer = AskOneAsync(earlier: null);
        using CancellationTokenSource slow = new(Limits.SlowResponse, cluster.Scheduler.Time);
        while (true)
        {
            using var any = CancellationTokenSource.CreateLinkedTokenSource(
                slow.IsCancellationRequested ? CancellationToken.None : slow.Token,
                silence,
                cancellation
            );
            await ((Task)answer)
                .OrCancelled(any.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (answer.IsCompleted)
                return await answer;
            cancellation.ThrowIfCancellationRequested();
            silence = cluster.Silent.NextFound;
            answer = Race.FirstSuccess(answer, AskOneAsync(answer));
        }

        async Task<TResponse> AskOneAsync(Task<TResponse>? earlier)
        {
            KafkaConnection connection = await cluster.AnyAsync(hasAsked || earlier is not null, cancellation);
            hasAsked = true;
            bool isNew;
            lock (asked)
            {
                // A slow broker is chosen again only if there is no other one.
                isNew = earlier is null || !asked.Contains(connection);
                asked.Add(connection);
            }

            return await (isNew ? ask(connection) : earlier!);
        }
    }
}
