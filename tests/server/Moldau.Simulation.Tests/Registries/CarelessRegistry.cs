using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Waiting;
using Moldau.Registry;
using Moldau.Registry.Store;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>
/// A registry with a bug, which proves that the ledger can fail: it decides by the records below the last stable offset, also when the marker
/// of its own last change is not there yet.
/// </summary>
internal sealed class CarelessRegistry(KafkaClient client, TimeSpan timeout, ILogger logger)
{
    private readonly SchemaLog log = new(client, timeout, new RegistryOptions(), logger);
    private readonly Permits turn = new(1);
    private Producer? producer;

    public async Task<RegistryResponse> HandleAsync(RegistryRequest request)
    {
        await turn.AcquireAsync(1, CancellationToken.None);
        try
        {
            RegistryResult result = (await log.CatchUpAsync(CancellationToken.None)).State.Handle(request);
            return result.Records.Count == 0 ? result.Response : await WriteAsync(request);
        }
        catch (KafkaException e) when (e is ProducerFencedException or TransactionFailedException)
        {
            producer = null;
            throw;
        }
        finally
        {
            turn.Release(1);
        }
    }

    private async Task<RegistryResponse> WriteAsync(RegistryRequest request)
    {
        producer ??= new Producer(client, new ProducerOptions { TransactionalId = SchemaTopic.TransactionalId });
        await using Transaction transaction = await producer.BeginTransactionAsync();
        RegistryResult result = (await log.CatchUpAsync(CancellationToken.None)).State.Handle(request);
        long last = -1;
        foreach (RegistryRecord record in result.Records)
            last = (await transaction.ProduceAsync(new ProducerRecord(SchemaLog.Topic, record.Key, record.Value) { Partition = 0 })).Offset;
        await transaction.CommitAsync();
        long begun = client.Scheduler.Time.GetTimestamp();
        while ((await log.CatchUpAsync(CancellationToken.None)).Position <= last)
        {
            if (client.Scheduler.Time.GetElapsedTime(begun) > timeout)
                throw new KafkaTimeoutException("the marker is late");
            await client.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }

        return result.Response;
    }
}
