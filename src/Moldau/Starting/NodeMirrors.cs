using System.Runtime.CompilerServices;
using Moldau.Broker.Node.Parts;
using Moldau.Client.Admin;
using Moldau.Client.Waiting;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Mirroring;
using Moldau.Mirroring.Service;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Starting;

/// <summary>Runs the mirrors as a built-in service of a broker. Their code is loaded with the first request, or when the cluster has any.</summary>
internal sealed class NodeMirrors(ServiceContext context) : ServiceLoop("mirrors", context), IAnsweringService
{
    private readonly Lock gate = new();
    private IAsyncDisposable? started;
    private bool isRunning,
        hasMetrics;

    /// <inheritdoc/>
    public Task<byte[]> AnswerAsync(string endpoint, Access caller, byte[] request) =>
        endpoint == NodeRequest.Service ? Service().AnswerNodeAsync(caller, request) : Service().AnswerUserAsync(caller, request);

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stopped)
    {
        lock (gate)
            isRunning = true;
        try
        {
            await Context
                .Node.Context.Metadata.WaitUntilAsync(static image => image.Topics.Find(ServiceTopics.Mirrors) is not null)
                .OrCancelled(stopped);
            Load();
            await Context.Node.Scheduler.Delay(Timeout.InfiniteTimeSpan, stopped);
        }
        finally
        {
            IAsyncDisposable? service;
            lock (gate)
                (isRunning, service, started) = (false, started, null);
            if (service is not null)
                await service.DisposeAsync();
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Load()
    {
        try
        {
            Service();
        }
        catch (MirrorException refusal)
        {
            Context.Node.Context.Events.Add(Insight.EventCatalog.MirrorFailing.Of("*").With(Insight.EventField.Reason, refusal.Message));
        }
    }

    private MirrorService Service()
    {
        lock (gate)
        {
            if (!isRunning)
                throw new MirrorException(ErrorCode.CoordinatorLoadInProgress, "the broker is starting or stopping");
            try
            {
                if (started is null)
                    Context.CheckNodeLogin("a mirror");
            }
            catch (ConfigException missing)
            {
                throw MirrorException.Invalid(missing.Message);
            }

            started ??= new MirrorService(Context.Node, Context.AsNode("mirrors"), Context.Memory);
            if (!hasMetrics)
                Context
                    .Node.Part<MonitoringPart>()
                    .Metrics.Add(
                        new MirrorMetrics(
                            () => (started as MirrorService)?.Report() ?? [],
                            () => (started as MirrorService)?.PointWaits() ?? []
                        ).Create()
                    );
            hasMetrics = true;
            return (MirrorService)started;
        }
    }
}
