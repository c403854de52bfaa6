using System.Buffers;
using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

public sealed class TableRepairTests
{
    [Fact]
    public async Task A_row_stays_if_its_record_is_still_there_but_its_key_can_no_longer_be_read()
    {
        var keys = new ForgetfulSerde();
        var app = new TopologyBuilder("app", SerdeSet.Default.With("cards", RecordPart.Key, keys));
        app.Table<string, string>("cards").ToStream().To("out");
        var driver = new TopologyDriver(app.Build(), new() { Partitions = 1 });
        await driver.SendAsync("cards old x", "cards deleted x");
        await driver.TakeAsync();
        keys.Unreadable = "old";
        driver.Append("cards deleted ~", "cards new x");
        var cards = new TopicPartition("cards", 0);
        List<ConsumedRecord> log = driver.Application.Topics.Of(cards);
        IStreamTask task = driver.Application.Tasks[0].Core;

        Read(log[3]);
        Assert.Equal(0, task.TakeSeek(cards));
        Read(log[0], log[3]);
        Assert.Equal(2, task.TakeSeek(cards));
        await driver.Application.Tasks[0].CommitAsync(default);
        Assert.Equal(["deleted ~"], await driver.TakeAsync());

        void Read(params ConsumedRecord[] records)
        {
            foreach (ConsumedRecord record in records)
                task.Add(record);
            task.NoteGap(cards, new LogGap(Offset: records.Length == 1 ? 2 : 1, IsCompacted: true, LogStart: 0));
            task.SetPosition(cards, log.Count, atEnd: true);
            task.Process(int.MaxValue);
        }
    }

    private sealed class ForgetfulSerde : ISerde<string>
    {
        public string? Unreadable { get; set; }

        public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context) =>
            Serdes.String.Serialize(value, target, context);

        public string Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
            Serdes.String.Deserialize(data, context) is var key && key != Unreadable ? key : throw new FormatException("unknown schema");
    }
}
