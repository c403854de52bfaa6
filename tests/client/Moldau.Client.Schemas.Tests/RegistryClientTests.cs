using System.Text;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Client.Schemas.Tests;

public sealed class RegistryClientTests : IDisposable
{
    private static readonly AvroRecordSchema Schema = (AvroRecordSchema)
        AvroSchema.Parse("""{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"number","type":"int"}]}""");

    private readonly RegistryServer server = new();

    [Fact]
    public void Options_are_read_from_properties_with_Confluents_names()
    {
        SchemaRegistryOptions options = From(
            "schema.registry.url=http://127.0.0.1:1 basic.auth.credentials.source=USER_INFO basic.auth.user.info=alice:a:b bearer.auth.token=t "
                + "auto.register.schemas=false use.latest.version=true normalize.schemas=true max.retries=7 retries.wait.ms=8 http.read.timeout.ms=9 "
                + "value.subject.name.strategy=io.confluent.kafka.serializers.subject.TopicRecordNameStrategy"
        );
        Assert.Equal(
            (1, "alice", "a:b", SubjectNaming.TopicRecord),
            (options.Addresses[0].Port, options.User, options.Password, options.Naming)
        );
        Assert.Equal(
            (false, true, true, true),
            (options.AutoRegister, options.UseLatestVersion, options.Normalize, options.Token is not null)
        );
        Assert.Equal((7, 8, 9), (options.Retries, options.RetryPause.Milliseconds, options.RequestTimeout.Milliseconds));
        Assert.Contains(
            "schema.registry.url",
            Assert.Throws<FormatException>(() => From("max.retries=1")).Message,
            StringComparison.Ordinal
        );
        Assert.ThrowsAny<FormatException>(() => From("schema.registry.url=http://127.0.0.1:1 basic.auth.credentials.source=SASL_INHERIT"));

        static SchemaRegistryOptions From(string text) =>
            SchemaRegistryOptions.From(
                new KafkaProperties(
                    text.Split(' ').Select(static pair => pair.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1])
                )
            );
    }

    [Fact]
    public async Task Each_request_asks_the_provider_for_the_current_password()
    {
        int calls = 0;
        using var rotating = new SchemaRegistryClient(
            SchemaRegistryOptions.For(server.Address) with
            {
                User = "a",
                PasswordProvider = _ => Task.FromResult($"{++calls}"),
            }
        );
        foreach (string subject in (string[])["first", "second"])
            await rotating.RegisterAsync(
                subject,
                ParsedSchema.Parse(SchemaType.Json, "{}"),
                cancellation: TestContext.Current.CancellationToken
            );
        Assert.Equal(["Basic YTox", "Basic YToy"], server.Logins);
    }

    [Fact]
    public async Task Another_address_answers_if_the_first_one_does_not()
    {
        using SchemaRegistryClient registry = new($"http://127.0.0.1:{RegistryServer.FreePort()}, {server.Address}/");
        Assert.Equal(1, await registry.RegisterAsync("s", Int(), cancellation: TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Failures_are_retried_and_then_reported_with_the_reason()
    {
        SchemaRegistryOptions options = SchemaRegistryOptions.For(server.Address) with
        {
            RetryPause = TimeSpan.FromMilliseconds(1),
            Retries = 2,
        };
        using SchemaRegistryClient registry = new(options);
        server.Failures.Enqueue(500);
        server.Failures.Enqueue(503);
        Assert.Equal(1, await registry.RegisterAsync("s", Int(), cancellation: TestContext.Current.CancellationToken));
        foreach (int status in (int[])[500, 500, 500])
            server.Failures.Enqueue(status);
        SchemaRegistryException error = await Assert.ThrowsAsync<SchemaRegistryException>(() => registry.GetLatestAsync("s"));
        Assert.Equal((500, 50001, true), (error.Status, error.RegistryCode, error.IsRetriable));
        // A failure is not kept.
        Assert.Equal("\"int\"", (await registry.GetLatestAsync("s", TestContext.Current.CancellationToken)).Schema.Text);
    }

    [Fact]
    public void Negative_times_and_a_time_limit_of_zero_are_refused_by_name()
    {
        SchemaRegistryOptions options = SchemaRegistryOptions.For(server.Address);
        Assert.Throws<ArgumentOutOfRangeException>("RequestTimeout", () => options with { RequestTimeout = TimeSpan.Zero });
        Assert.Throws<ArgumentOutOfRangeException>("RequestTimeout", () => options with { RequestTimeout = TimeSpan.FromSeconds(-1) });
        Assert.Throws<ArgumentOutOfRangeException>("RetryPause", () => options with { RetryPause = TimeSpan.FromSeconds(-1) });
    }

    [Fact]
    public async Task Infinite_times_stand_for_the_longest_that_timers_take()
    {
        SchemaRegistryOptions options = SchemaRegistryOptions.For(server.Address) with
        {
            RequestTimeout = TimeSpan.MaxValue,
            RetryPause = Timeout.InfiniteTimeSpan,
        };
        Assert.Equal((TimeSpan.FromDays(24), TimeSpan.FromDays(24)), (options.RequestTimeout, options.RetryPause));
        using SchemaRegistryClient registry = new(options);
        Assert.Equal(1, await registry.RegisterAsync("s", Int(), cancellation: TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Logins_are_sent_with_each_request()
    {
        SchemaRegistryOptions options = SchemaRegistryOptions.For(server.Address);
        using SchemaRegistryClient basic = new(options with { User = "shop", Password = "ä:b" });
        using SchemaRegistryClient bearer = new(options with { Token = static _ => new ValueTask<string>("t0k") });
        await basic.RegisterAsync("s", Int(), cancellation: TestContext.Current.CancellationToken);
        await bearer.RegisterAsync("s", Int(), cancellation: TestContext.Current.CancellationToken);
        Assert.Equal([$"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes("shop:ä:b"))}", "Bearer t0k"], server.Logins);
        server.Failures.Enqueue(401);
        SchemaRegistryException error = await Assert.ThrowsAsync<SchemaRegistryException>(() => basic.GetAsync(1));
        Assert.Contains("Check the login", error.Message);
    }

    [Fact]
    public async Task Without_registration_the_subject_must_have_the_schema()
    {
        using SchemaRegistryClient registry = new(SchemaRegistryOptions.For(server.Address) with { AutoRegister = false });
        AvroRecord record = new(Schema) { ["number"] = 1 };
        SchemaRegistryException error = await Assert.ThrowsAsync<SchemaRegistryException>(() => registry.Avro().WriteAsync(record));
        Assert.Equal(40401, error.RegistryCode);
        using SchemaRegistryClient admin = new(server.Address);
        await admin.RegisterAsync(
            "orders-value",
            ParsedSchema.Parse(SchemaType.Avro, Schema.ToString()),
            cancellation: TestContext.Current.CancellationToken
        );
        Assert.Equal([0, 0, 0, 0, 1, 2], await registry.Avro().WriteAsync(record));
    }

    [Fact]
    public async Task Records_can_be_written_with_the_latest_version()
    {
        string latest = Schema.ToString().Replace("[{", """[{"name":"state","type":"string","default":"new"},{""");
        using SchemaRegistryClient registry = new(SchemaRegistryOptions.For(server.Address) with { UseLatestVersion = true });
        await registry.RegisterAsync(
            "orders-value",
            ParsedSchema.Parse(SchemaType.Avro, latest),
            cancellation: TestContext.Current.CancellationToken
        );
        AvroRecord read = await registry.Avro().ReadAsync(await registry.Avro().WriteAsync(new AvroRecord(Schema) { ["number"] = 1 }));
        Assert.Equal(("new", 1), (read.Get<string>("state"), read.Get<int>("number")));
    }

    [Theory]
    [InlineData(SubjectNaming.Topic, "orders-value")]
    [InlineData(SubjectNaming.Record, "shop.Order")]
    [InlineData(SubjectNaming.TopicRecord, "orders-shop.Order")]
    public async Task Subjects_are_named_as_configured(SubjectNaming naming, string subject)
    {
        using SchemaRegistryClient registry = new(SchemaRegistryOptions.For(server.Address) with { Naming = naming });
        await registry.Avro().WriteAsync(new AvroRecord(Schema) { ["number"] = 1 });
        Assert.Equal($"[\"{subject}\"]", server.Send("GET", "/subjects"));
    }

    [Fact]
    public void Data_without_an_id_is_refused()
    {
        using SchemaRegistryClient registry = new(server.Address);
        Assert.Contains(
            "does not begin with the id of a schema",
            Assert.Throws<FormatException>(() => registry.Avro().Deserialize("{}"u8.ToArray(), default)).Message
        );
        Assert.Throws<FormatException>(() => new SchemaRegistryClient("localhost:8081"));
    }

    public void Dispose() => server.Dispose();

    private static ParsedSchema Int() => ParsedSchema.Parse(SchemaType.Avro, "\"int\"");
}
