using System.Globalization;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

#pragma warning disable CA5394 // The values have to repeat with the seed.

/// <summary>Represents a process of an <see cref="Application"/>, which uses the public API only and reports to a <see cref="Ledger"/>.</summary>
internal sealed class Instance : IRecordHandler<string, string>, IBatchHandler<string, string>
{
    private readonly SimulatedKafka kafka;
    private readonly Application application;
    private readonly Ledger ledger;
    private readonly CancellationTokenSource stopping = new();
    private readonly TaskCompletionSource stopRequest = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[] buffer = new byte[16];
    private KafkaClient? connected;
    private Producer? invoices;

    public Instance(SimulatedKafka kafka, string name, Application application, Ledger ledger)
    {
        (this.kafka, this.application, this.ledger) = (kafka, application, ledger);
        StartedAt = Now;
        Service = kafka.StartService(name, service => application.IsWorker ? RunWorkerAsync(service) : RunLoopAsync(service));
    }

    public SimulatedService Service { get; }

    public DateTimeOffset StartedAt { get; }

    /// <summary>Gets or sets since when no heartbeat can have left the process; null while it is connected.</summary>
    public DateTimeOffset? IsolatedAt { get; set; }

    /// <summary>Gets or sets whether the process has been frozen since then, so that it could not cancel its handlers in time.</summary>
    public bool WasFrozen { get; set; }

    /// <summary>Gets or sets how many of a hundred logins fail, once one has worked.</summary>
    public int LoginFailurePercent { get; set; }

    /// <summary>Gets since when each health check has passed; null if the last one has not.</summary>
    public DateTimeOffset? HealthySince { get; private set; }

    /// <summary>Gets what the last health check has found; null if it has passed.</summary>
    public string? Problem { get; private set; }

    private DateTimeOffset Now => kafka.Time.GetUtcNow();

    // A lock begins at some time while its fetch waits.
    private TimeSpan Lease => application.Reader == Reader.ShareWorker ? Trial.LockDuration + TimeSpan.FromSeconds(0.5) : Trial.Session;

    /// <summary>Shuts the process down gracefully.</summary>
    public Task StopAsync()
    {
        stopRequest.TrySetResult();
        return Service.Ended;
    }

    public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation) => HandleAsync([record], cancellation);

    public async Task HandleAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken cancellation)
    {
        Dispatch(records);
        try
        {
            foreach (ConsumedRecord<string, string> record in records)
            {
                await WorkAsync(record, cancellation);
                // A share worker looks at its locks once a second.
                if (!WasFrozen && Now - IsolatedAt > Lease + TimeSpan.FromSeconds(1.5))
                    ledger.Violate($"{Service.Name} has handled {record.Value} without being cancelled, isolated since {IsolatedAt:T}");
            }
        }
        catch (OperationCanceledException) when (application.ReturnsWhenCancelled)
        {
            // As a loop that breaks.
        }
    }

    private void Dispatch(IReadOnlyList<ConsumedRecord<string, string>> records)
    {
        foreach (ConsumedRecord<string, string> record in records)
        {
            ledger.DispatchedAt = Now;
            if (Now - IsolatedAt > Lease)
                ledger.Violate($"{Service.Name} has got {record.Value} after its lease, isolated since {IsolatedAt:T}");
            if (record.Partition.Topic != application.Topic && record.Partition.Topic != "later")
                ledger.Violate($"{Service.Name} has got a record of {record.Partition}, to which it is not subscribed");
        }
    }

    private async Task WorkAsync(ConsumedRecord<string, string> record, CancellationToken cancellation)
    {
        Random random = Service.Random;
        await Task.Delay(TimeSpan.FromMilliseconds(random.Next(random.Next(20) == 0 ? 5000 : 600)), Service.Time, cancellation);
        if (random.Next(100) < application.FailurePercent || ledger.Poisoned.Contains(record.Value))
            throw new InvalidOperationException($"{record.Value} has failed");
        if (invoices is null)
            ledger.Handled.Add(record.Value);
        else if (application.IsHasty)
            EnqueueHastily(record.Value);
        else
            await invoices.EnqueueAsync(new ProducerRecord("invoices", Encoding.UTF8.GetBytes(record.Value)), cancellation);
    }

#pragma warning disable CA2012 // The calls are not awaited on purpose.
    private void EnqueueHastily(string value)
    {
        ReadOnlyMemory<byte> bytes = buffer.AsMemory(0, Encoding.UTF8.GetBytes(value, buffer));
        var slow = new SlowSerializer(() =>
            Task.Delay(
                TimeSpan.FromMilliseconds(Service.Random.Next(application.IsSlow || Service.Random.Next(10) == 0 ? 3000 : 300)),
                Service.Time
            )
        );
        _ =
            Service.Random.Next(2) == 0
                ? invoices!.EnqueueAsync(new ProducerRecord("invoices", bytes))
                : new Producer<string, ReadOnlyMemory<byte>>(invoices!, "invoices", Serdes.String, slow).EnqueueAsync(null, bytes);
        Array.Fill(buffer, (byte)'x');
    }
#pragma warning restore CA2012

    private Task<string> GetPasswordAsync(CancellationToken cancellation) =>
        connected!.Snapshot.Brokers.Count == 0 || Service.Random.Next(100) >= LoginFailurePercent ? Task.FromResult("secret")
        : Service.Random.Next(2) == 0 ? Task.FromResult("outdated")
        : throw new InvalidOperationException("the vault is sealed");

    // An isolation can outlast the delivery timeout. The buffer has room for two records, so that calls wait for memory.
    private ProducerOptions Configure(ProducerOptions options) =>
        options with
        {
            Linger = TimeSpan.FromSeconds(application is { IsHasty: true, IsSlow: false } ? 0.1 : 2),
            DeliveryTimeout = TimeSpan.FromSeconds(5),
            BufferBytes = application.IsHasty ? 100 : options.BufferBytes,
            TraceHeaders = false,
        };

    private ClientOptions Configure(ClientOptions options) =>
        options with
        {
            MetadataMaxAge = TimeSpan.FromSeconds(10),
            RequestTimeout = TimeSpan.FromSeconds(10),
            LoggerFactory = ledger.LogOf(Service.Name),
            Security = application.LogsIn
                ? kafka.Security with
                {
                    Sasl = kafka.Security.Sasl with { PasswordProvider = GetPasswordAsync },
                }
                : options.Security,
        };

    private ConsumerOptions Configure(ConsumerOptions options) =>
        options with
        {
            GroupId = Trial.Group,
            GroupProtocol = application.Protocol,
            GroupInstanceId = application.IsStatic ? Service.Name : null,
            OffsetReset = application.Reset,
            // With the consumer protocol, the client has to learn the session timeout from the brokers.
            SessionTimeout = application.Protocol == GroupProtocol.Classic ? Trial.Session : options.SessionTimeout,
            HeartbeatInterval = TimeSpan.FromSeconds(1),
            PollRecordsMax = 20,
            OnRecordsLost = application.Bug == PlantedBug.HidesLosses ? static _ => { } : ledger.Lost.Add,
        };

    private void Configure(WorkerBuilder worker)
    {
        worker.InParallel(application.Handlers).DrainWithin(TimeSpan.FromMilliseconds(Service.Random.Next(3000)));
        worker.Retry(application.GivesUp ? 1 : 100, TimeSpan.FromMilliseconds(300));
        if (application.GivesUp)
            worker.DeadLetters("failed").Consumer(Configure);
        if (application.HasRetryTopic)
            worker.RetryTopic("later", TimeSpan.FromSeconds(3));
    }

    private async Task RunWorkerAsync(SimulatedService service)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
        builder.Services.AddSingleton(this);
        KafkaBuilder client = builder
            .AddKafka("kafka")
            .UseClient(options => connected = FaultyClient.Create(service, Configure(options), application.Bug));
        if (application.Reader == Reader.Worker)
            client.AddWorker<string, string, Instance>(application.Topic, Trial.Group, Configure);
        else if (application.Reader == Reader.BatchWorker)
            client.AddBatchWorker<string, string, Instance>(application.Topic, Trial.Group, batchMax: 8, Configure);
        else
            client.AddShareWorker<string, string, Instance>(application.Topic, Trial.Group, Configure);
        if (application.Enqueues)
            client.ConfigureProducer(Configure);
        IHost host = builder.Build();
        invoices = application.Enqueues ? host.Services.GetRequiredService<Producer>() : null;
        Task running = service.RunHostAsync(host, stopping.Token);
        // The HealthCheckService would leave the simulation.
        HealthCheckRegistration check = host
            .Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>()
            .Value.Registrations.Single();
        _ = WatchAsync(async () => (await check.Factory(host.Services).CheckHealthAsync(new() { Registration = check })).Description);
        await running;
    }

    private async Task RunLoopAsync(SimulatedService service)
    {
        await using KafkaClient client = connected = FaultyClient.Create(
            service,
            Configure(ClientOptions.For(kafka.BootstrapServers)),
            application.Bug
        );
        ConsumerOptions options = Configure(
            new ConsumerOptions
            {
                AutoCommit = application.Reader != Reader.CommitLoop,
                CommitStart = application.Bug != PlantedBug.CommitsNoStart,
            }
        );
        await using var consumer = new Consumer<string, string>(client, options);
        invoices = application.Enqueues ? new Producer(client, Configure(new ProducerOptions()) with { Linger = default }) : null;
        consumer.Subscribe([application.Topic]);
        _ = WatchAsync(() => Task.FromResult(consumer.Untyped.Stall));
        try
        {
            await (application.Reader == Reader.PollLoop ? PollAsync(consumer) : ReadAsync(consumer));
        }
        catch (Exception e) when (e is OperationCanceledException or InvalidOperationException or KafkaException)
        {
            ledger.Note(string.Create(CultureInfo.InvariantCulture, $"{service.Name} ends: {e.Message}"));
            if (e is KafkaException { Code: ErrorCode.SaslAuthenticationFailed, IsRetriable: false })
                ledger.Violate($"{service.Name} has given up a login that has worked before");
        }
    }

    private async Task ReadAsync(Consumer<string, string> consumer)
    {
        await foreach (ConsumedRecord<string, string> record in consumer.ReadAsync(stopping.Token))
        {
            Dispatch([record]);
            if (application.Bug == PlantedBug.CommitsFirst)
                await consumer.CommitAsync(record, stopping.Token);
            await WorkAsync(record, stopping.Token);
            await (invoices?.FlushAsync(stopping.Token) ?? Task.CompletedTask);
            if (application.Reader == Reader.CommitLoop)
                await consumer.CommitAsync(record, stopping.Token);
        }
    }

    private async Task PollAsync(Consumer<string, string> consumer)
    {
        while (true)
        {
            IReadOnlyList<ConsumedRecord<string, string>> records = await consumer.PollAsync(TimeSpan.FromSeconds(1), stopping.Token);
            Dispatch(records);
            foreach (ConsumedRecord<string, string> record in records)
            {
                // The lease covers the return of a poll, and not a queue of the application.
                if (application.Bug == PlantedBug.KeepsItsQueue)
                    Dispatch([record]);
                await WorkAsync(record, stopping.Token);
            }
        }
    }

    private async Task WatchAsync(Func<Task<string?>> check)
    {
        _ = StopOnRequestAsync();
        while (!stopping.IsCancellationRequested)
        {
            Problem = await check();
            HealthySince = Problem is null || application.Bug == PlantedBug.IsAlwaysHealthy ? HealthySince ?? Now : null;
            await Task.Delay(TimeSpan.FromSeconds(3), Service.Time);
        }
    }

    // Within the process, because the callbacks of the token are its code.
    private async Task StopOnRequestAsync()
    {
        await stopRequest.Task;
        stopping.Cancel();
    }
}
