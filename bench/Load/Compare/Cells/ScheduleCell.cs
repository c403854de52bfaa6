using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using HdrHistogram;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Brokers;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures the connector for scheduled records, on an exactly-once worker of Moldau's, whichever broker it uses.</summary>
internal sealed class ScheduleCell()
    : ServedCell(
        "schedules",
        $"a Connect worker starts with {Pending:N0} pending schedules of {RecordBytes} B with ids, and delivers {PerSecond:N0} a second among them",
        FlushTier.PageCache,
        [
            new("s until it delivers again"),
            new("p50 ms after their time"),
            new("p99 ms after their time"),
            new("MB of the worker at the peak"),
        ]
    )
{
    private const int Pending = 1_000_000,
        PerSecond = 1000,
        RecordBytes = 100;

    /// <summary>The time from the first schedule until the first measured one is due, in which the worker is started twice.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(60);

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic schedules = await TestTopic.CreateAsync(broker, Name, 1),
            target = await TestTopic.CreateAsync(broker, $"{Name}-due", 1);
        await using KafkaClient client = KafkaClient.Create(broker.Bootstrap);
        await using var producer = new Producer(client);
        await using var consumer = new Consumer(
            client,
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest }
        );
        consumer.Assign([new TopicPartition(target.Name, 0)]);
        using var ended = new CancellationTokenSource(Limits.StockRun);
        int measured = (int)(PerSecond * scale.LatencyTime.TotalSeconds);
        await FillAsync(producer, schedules.Name, target.Name, measured);
        var setup = new WorkerSetup(scale.Executable, broker.Bootstrap, schedules.Name, target.Name);
        await using (var first = new Worker(setup))
        {
            await first.CreateConnectorAsync(ended.Token);
            await ProbeAsync(ended.Token);
            await first.StopAsync(ended.Token);
        }

        long began = Stopwatch.GetTimestamp();
        await using var second = new Worker(setup);
        await ProbeAsync(ended.Token);
        TimeSpan resumed = Stopwatch.GetElapsedTime(began);
        LongHistogram delays = await ReceiveAsync(consumer, measured, ended.Token);
        return [resumed.TotalSeconds, delays.GetValueAtPercentile(50), delays.GetValueAtPercentile(99), second.PeakBytes / 1e6];

        // A schedule at the end of the topic is delivered only when all before it have been read.
        async Task ProbeAsync(CancellationToken token)
        {
            await producer.ScheduleAsync(
                new ProducerRecord(target.Name, default),
                new Schedule(schedules.Name, DateTimeOffset.UtcNow),
                token
            );
            IReadOnlyList<ConsumedRecord> records = [];
            while (records.Count == 0)
                records = await consumer.PollAsync(Limits.SettlingStep, token);
            if (records is not [{ Value.HasValue: false }])
                throw new InvalidOperationException($"writing the schedules and starting the worker twice has taken more than {Lead}");
        }
    }

    // The measured schedules are spread over the whole topic, and not in the order of their times.
    private static async Task FillAsync(Producer producer, string schedules, string target, int measured)
    {
        const int Stride = 7919;
        DateTimeOffset first = DateTimeOffset.UtcNow + Lead;
        int every = Pending / measured;
        byte[] value = new byte[RecordBytes];
        for (int i = 0; i < Pending + measured; i++)
        {
            bool isMeasured = i % every == 0 && i / every < measured;
            DateTimeOffset at = isMeasured
                ? first.AddSeconds((long)(i / every) * Stride % measured / (double)PerSecond)
                : first.AddDays(1).AddMilliseconds(-i);
            BinaryPrimitives.WriteInt64BigEndian(value, at.ToUnixTimeMilliseconds());
            await producer.EnqueueAsync(new Schedule(schedules, at) { Id = $"reminder-{i}" }.Wrap(new ProducerRecord(target, value)));
        }

        await producer.FlushAsync();
    }

    private static async Task<LongHistogram> ReceiveAsync(Consumer consumer, int count, CancellationToken token)
    {
        var delays = new LongHistogram((long)Limits.StockRun.TotalMilliseconds, 3);
        while (delays.TotalCount < count)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(Limits.SettlingStep, token))
                delays.RecordValue(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - BinaryPrimitives.ReadInt64BigEndian(record.Value.Span));
        }

        return delays;
    }

    private sealed record WorkerSetup(string Executable, string Bootstrap, string Schedules, string Target)
    {
        public int Port { get; } = FreePorts.NextPair();
    }

    /// <summary>Runs <c>moldau connect</c>.</summary>
    private sealed class Worker : IAsyncDisposable
    {
        private readonly WorkerSetup setup;
        private readonly Process process;

        public Worker(WorkerSetup setup)
        {
            this.setup = setup;
            var properties = new Dictionary<string, string>
            {
                ["CONNECT_BOOTSTRAP_SERVERS"] = setup.Bootstrap,
                ["CONNECT_GROUP_ID"] = setup.Schedules,
                ["CONNECT_LISTENERS"] = $"http://127.0.0.1:{setup.Port}",
                ["CONNECT_EXACTLY_ONCE_SOURCE_SUPPORT"] = "enabled",
            };
            process = Process.Start(ChildProcess.Describe(setup.Executable, ["connect"], properties))!;
            process.BeginOutputReadLine();
            process.BeginErrorReadLine();
        }

        public long PeakBytes => ProcessTree.PeakBytes(process.Id);

        public async Task CreateConnectorAsync(CancellationToken token)
        {
            var config = new JsonObject
            {
                ["connector.class"] = "ScheduleSourceConnector",
                ["schedules.topic"] = setup.Schedules,
                ["schedules.targets"] = setup.Target,
            };
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            while (!await TryPutAsync(http, config, token))
                await Task.Delay(Limits.SettlingStep, token);
        }

        /// <summary>Ends the worker as a deployment does, so that the next one need not wait for its session.</summary>
        public async Task StopAsync(CancellationToken token)
        {
            await ChildProcess.RunAsync("bash", ["-c", $"kill {process.Id}"], token: token);
            await process.WaitForExitAsync(token);
        }

        public async ValueTask DisposeAsync()
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        private async Task<bool> TryPutAsync(HttpClient http, JsonObject config, CancellationToken token)
        {
            try
            {
                using var content = new StringContent(config.ToJsonString(), Encoding.UTF8, "application/json");
                using HttpResponseMessage response = await http.PutAsync(
                    new Uri($"http://127.0.0.1:{setup.Port}/connectors/s/config"),
                    content,
                    token
                );
                return response.IsSuccessStatusCode;
            }
            catch (HttpRequestException) when (!process.HasExited)
            {
                return false;
            }
        }
    }
}
