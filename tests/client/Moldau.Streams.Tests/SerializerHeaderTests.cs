using System.Buffers;
using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests a serializer that keeps a part of its value in a header, as that of CloudEvents does.</summary>
public sealed class SerializerHeaderTests
{
    [Fact]
    public async Task Serializers_read_and_write_headers_in_sources_repartition_topics_and_sinks()
    {
        TopologyDriver driver = Start(static app =>
        {
            RecordStream<string, Letter> letters = app.Stream<string, Letter>("in").WithHeader("seen", static (_, _) => "yes");
            letters.Select(static letter => letter with { Subject = $"re:{letter.Subject}" }).Repartition("r").To("out");
            letters.Select(static letter => letter.Text).To("texts");
        });
        await driver.WriteAsync("in", "a", new Letter("hello", "text"));
        var reply = Assert.Single(await driver.ReadAsync<string, Letter>("out"));
        Assert.Equal((new Letter("re:hello", "text"), "yes", 2), (reply.Value, reply.Headers.GetText("seen"), reply.Headers.Count));
        Assert.Equal("hello", Assert.Single(await driver.ReadAsync<string, string>("texts")).Headers.GetText("subject"));
    }

    [Fact]
    public async Task A_store_refuses_a_value_whose_serializer_writes_headers()
    {
        TopologyDriver driver = Start(static app => app.Table<string, Letter>("in"));
        var refusal = await Assert.ThrowsAsync<ProcessingException>(() => driver.WriteAsync("in", "a", new Letter("hello", "text")));
        Assert.Contains("not for a state store", refusal.InnerException!.Message, StringComparison.Ordinal);
    }

    private static TopologyDriver Start(Action<TopologyBuilder> describe)
    {
        var app = new TopologyBuilder("app", SerdeSet.Default.With(new LetterSerde()));
        describe(app);
        return new TopologyDriver(app.Build());
    }

    private sealed record Letter(string Subject, string Text);

    private sealed class LetterSerde : ISerde<Letter>
    {
        public void Serialize(Letter value, IBufferWriter<byte> target, SerializationContext context)
        {
            context.Headers.Set(RecordHeader.FromText("subject", value.Subject));
            Serdes.String.Serialize(value.Text, target, context);
        }

        public Letter Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
            new(context.Headers.GetText("subject") ?? "none", Serdes.String.Deserialize(data, context));
    }
}
