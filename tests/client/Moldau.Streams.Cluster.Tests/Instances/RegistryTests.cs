using System.Net;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Client.Serialization;
using Moldau.Schemas.Avro;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests which answers of a schema registry are the fault of a record, with the client's own deserializer.</summary>
public sealed class RegistryTests
{
    [Theory, InlineData(HttpStatusCode.ServiceUnavailable), InlineData(null)]
    public Task An_unknown_id_is_a_dead_letter_and_a_registry_that_is_down_is_waited_for(HttpStatusCode? outage) =>
        PlayAsync(async kafka =>
        {
            using var answers = new Answers { Failure = () => outage ?? throw new HttpRequestException("refused") };
            using SchemaRegistryClient registry = answers.NewClient();
            Machine one = await StartAsync(kafka, registry);
            await one.UntilProblemAsync("schemas/ids/1");
            await kafka.WaitAsync(60);
            Assert.Empty(await kafka.ReadAllAsync("failed"));
            answers.Failure = null;
            Assert.Equal(["a=read", "c=read"], await one.OutputAsync("out", 2));
            Assert.Equal("b", Assert.Single(await kafka.ReadAllAsync("failed")).Key);
        });

    [Theory, InlineData(HttpStatusCode.Unauthorized), InlineData(HttpStatusCode.NotFound)]
    public Task A_refused_login_or_a_wrong_address_ends_the_instance_without_dead_letters(HttpStatusCode status) =>
        PlayAsync(async kafka =>
        {
            using var answers = new Answers { Failure = () => status };
            using SchemaRegistryClient registry = answers.NewClient();
            Machine one = await StartAsync(kafka, registry);
            Mentions(await one.FailsAsync<SchemaRegistryException>(), $"HTTP {(int)status}");
            Assert.Empty(await kafka.ReadAllAsync("failed"));
        });

    [Fact]
    public Task A_global_table_finds_keys_with_the_id_of_another_schema_also_after_an_outage_and_a_new_id_of_its_own() =>
        PlayAsync(async kafka =>
        {
            using var answers = new Answers { Failure = static () => HttpStatusCode.ServiceUnavailable };
            await kafka.CreateTableAsync("names", 1);
            foreach ((byte id, char key) in new[] { ((byte)3, 'a'), ((byte)2, 'b'), ((byte)4, 'c') })
                await kafka.ProduceAsync(
                    new ProducerRecord("names", new byte[] { 0, 0, 0, 0, id, 2, (byte)key }, new[] { (byte)(key - 32) })
                );
            Machine one = new(kafka, "one", static app =>
                app.Stream<string, string>("in")
                    .Join(app.GlobalTable<string, string>("names"), static (key, _) => key, static (_, name) => name)
                    .To("out")
            );
            foreach (int run in new[] { 1, 2 })
            {
                using SchemaRegistryClient registry = answers.NewClient();
                (answers.OwnId, one.Serdes) = (10 + run, SerdeSet.Default.With("names", RecordPart.Key, registry.AvroPrimitive<string>()));
                await kafka.SendAsync("a", "b", "c");
                one.Start();
                if (run == 1)
                    await one.UntilProblemAsync("schemas/ids/3");
                answers.Failure = null;
                Assert.Equal(["a=A", "c=C"], (await one.OutputAsync("out", 2 * run))[^2..]);
                await one.StopAsync();
            }
        });

    private static async Task<Machine> StartAsync(SimulatedKafka kafka, SchemaRegistryClient registry)
    {
        await kafka.CreateTopicAsync("failed");
        foreach (char key in "abc")
            await kafka.ProduceAsync(
                new ProducerRecord("in", new[] { (byte)key }, new byte[] { 0, 0, 0, 0, key == 'b' ? (byte)2 : (byte)1 })
            );
        return new Machine(kafka, "one", static app =>
            app.DeadLetters("failed").Stream<string, AvroRecord>("in").Select(static _ => "read").To("out")
        )
        {
            Serdes = SerdeSet.Default.With(registry.Avro()),
        }.Start();
    }

    /// <summary>Knows a record with the id 1, and strings with the ids 3, 4 and above.</summary>
    private sealed class Answers : HttpMessageHandler
    {
        public Func<HttpStatusCode>? Failure { get; set; }

        /// <summary>Gets or sets the id that the schema of the application gets.</summary>
        public int OwnId { get; set; }

        public SchemaRegistryClient NewClient() => new(SchemaRegistryOptions.For("http://localhost") with { Handler = this, Retries = 0 });

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (HttpStatusCode status, string body) =
                Failure is not null ? (Failure(), "")
                : request.RequestUri!.AbsolutePath == "/schemas/ids/1"
                    ? (HttpStatusCode.OK, """{"schema":"{\"type\":\"record\",\"name\":\"R\",\"fields\":[]}"}""")
                : request.Method == HttpMethod.Post ? (HttpStatusCode.OK, $$"""{"id":{{OwnId}},"version":1,"schema":"\"string\""}""")
                : request.RequestUri.AbsolutePath != "/schemas/ids/2" ? (HttpStatusCode.OK, """{"schema":"\"string\""}""")
                : (HttpStatusCode.NotFound, """{"error_code":40403,"message":"Schema not found"}""");
            return Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(body) });
        }
    }
}
