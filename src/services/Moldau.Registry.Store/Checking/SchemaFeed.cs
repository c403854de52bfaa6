using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Registry.Store.Checking;

/// <summary>Follows the topic <c>_schemas</c> for the checks of a broker, whether or not the broker serves the registry. Thread-safe.</summary>
internal sealed class SchemaFeed : ISchemaSource, IAsyncDisposable
{
    /// <summary>How long a Produce request waits for the schemas. It holds back the later requests of its connection.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly KafkaClient client;
    private readonly IScheduler scheduler;
    private readonly TopicFollower<SchemaRegistry> follower;
    private readonly CancellationTokenSource stopping = new();
    private readonly CancellationToken stopped;
    private readonly Task loop;
    private volatile SchemaView? last;

    /// <summary>Begins to follow the topic.</summary>
    /// <param name="client">The client, which the feed disposes.</param>
    /// <param name="scheduler">Runs the loop, and has the clock.</param>
    /// <param name="logger">The log.</param>
    public SchemaFeed(KafkaClient client, IScheduler scheduler, ILogger logger)
    {
        this.client = client;
        this.scheduler = scheduler;
        stopped = stopping.Token;
        follower = new TopicFollower<SchemaRegistry>(
            new SchemaLog(client, Patience, new RegistryOptions(), logger),
            Patience,
            scheduler,
            logger
        );
        loop = scheduler.Start("schema validation", () => follower.RunAsync(stopped));
    }

    /// <inheritdoc/>
    public ISchemaView? Last => follower.View is { } view ? ViewOf(view.State) : null;

    /// <inheritdoc/>
    public async Task<SchemaReading> ReadAsync()
    {
        using var over = new CancellationTokenSource(Patience, scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, stopped);
        try
        {
            return ViewOf((await follower.ReadAsync(either.Token)).State);
        }
        catch (KafkaException failure)
        {
            return failure.Message.TrimEnd('.');
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            string reason = $"the topic '{SchemaLog.Topic}' has not been read within {Patience.TotalSeconds:0} s";
            return stopped.IsCancellationRequested ? "the broker is stopping" : reason;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        stopping.Cancel();
        // The scheduler has reported a loop that failed.
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        follower.Dispose();
        await client.DisposeAsync();
        stopping.Dispose();
    }

    // A view keeps the schemas that it has prepared, so it is replaced only with its state.
    private SchemaView ViewOf(SchemaRegistry state)
    {
        if (last is { } known && known.Registry == state)
            return known;
        var view = new SchemaView(state);
        last = view;
        return view;
    }
}
