using System.Net;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Schemas.Avro;
using static Moldau.Client.Tests.Hosting.OrderTopics;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Tests workers with serializers by topic, and with those of a schema registry.</summary>
public sealed class WorkerSerdeTests
{
    [Fact]
    public void The_serializer_of_the_topic_also_reads_its_retry_topics() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            SerdeSet serdes = SerdeSet.Default.With("orders", SimulatedWorkers.Serdes.Get<Order>());
            await using var workers = new SimulatedWorkers(cluster, log) { WorkerSerdes = serdes };
            await ProduceAsync(client, "orders", 7);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (order, _) => order.Partition.Topic == "last" ? Task.CompletedTask : throw new InvalidOperationException("no stock"),
                static worker => worker.Retry(0, default).RetryTopic("later", TimeSpan.Zero).RetryTopic("last", TimeSpan.Zero)
            );
            await workers.UntilAsync(() => worker.Done.Count == 1);
            Assert.Equal([7, 7, 7], worker.Attempts.Select(static attempt => attempt.Number));
        });

    [Theory, InlineData(503), InlineData(429), InlineData(401), InlineData(404)]
    public void A_registry_that_fails_pauses_the_worker_and_an_unknown_schema_id_is_a_dead_letter(int status) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            using var server = new Registry { Failure = (HttpStatusCode)status };
            using var registry = new SchemaRegistryClient(
                SchemaRegistryOptions.For("http://registry.invalid") with
                {
                    Handler = server,
                    Retries = 0,
                }
            );
            await using var workers = new SimulatedWorkers(cluster, log) { WorkerSerdes = SerdeSet.Default.With(registry.Avro()) };
            await client.Admin.Topics.CreateAsync([new NewTopic("failed", 1, 1)]);
            await using var producer = new Producer(client);
            foreach (byte id in new byte[] { 1, 9, 1 })
                await producer.ProduceAsync(new ProducerRecord("orders", new byte[] { 0, 0, 0, 0, id, 2 }));
            List<long> handled = [];
            using var stopping = new CancellationTokenSource();
            Task running = workers.Start<string, AvroRecord>(
                "orders",
                "billing",
                (_, records, _) =>
                {
                    handled.Add(records[0].Offset);
                    return Task.CompletedTask;
                },
                stopping.Token,
                static worker => worker.RetryTopic("later", TimeSpan.FromDays(1)).DeadLetters("failed")
            );
            await cluster.Delay(TimeSpan.FromMinutes(1));
            Assert.Matches($"is paused: .*HTTP {status}", (await workers.HealthAsync()).Description);
            Assert.Equal(0, await CountAsync(client, "failed"));
            server.Failure = null;
            await workers.UntilAsync(() => handled.Count == 2);
            Assert.Equal([0, 2], handled);
            ConsumedRecord dead = (await ReadAsync(client, "failed", 1))[0];
            Assert.Equal(["1"], HeadersOf(dead, "__dlq.errors.offset"));
            Assert.Equal(["1"], HeadersOf(dead, "__dlq.errors.delivery.count"));
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync()).Status);
            stopping.Cancel();
            await running;
        });

    // Knows the id 1. Answers at once, so that the simulation stays on its thread.
    private sealed class Registry : HttpMessageHandler
    {
        private const string Schema =
            """{"schema":"{\"type\":\"record\",\"name\":\"Order\",\"fields\":[{\"name\":\"number\",\"type\":\"int\"}]}"}""";

        public HttpStatusCode? Failure { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (HttpStatusCode status, string body) =
                Failure is { } failure ? (failure, "the page of a proxy")
                : request.RequestUri!.AbsolutePath == "/schemas/ids/1" ? (HttpStatusCode.OK, Schema)
                : (HttpStatusCode.NotFound, """{"error_code":40403,"message":"Schema not found"}""");
            return Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(body) });
        }
    }
}
