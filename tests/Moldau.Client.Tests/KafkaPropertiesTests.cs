using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Tests;

public sealed class KafkaPropertiesTests
{
    [Theory]
    [InlineData("acks", "2")]
    [InlineData("auto.offset.reset", "by_duration:1 hour")]
    [InlineData("auto.offset.reset", "by_duration:-PT1H")]
    [InlineData("auto.offset.reset", "by_duration:P1M")]
    [InlineData("auto.offset.reset", "begin")]
    [InlineData("partition.assignment.strategy", "com.example.Own")]
    [InlineData("linger.ms", "5 ms")]
    [InlineData("enable.auto.commit", "yes")]
    public void An_invalid_value_is_refused_with_name_and_value(string name, string value)
    {
        KafkaPropertyException refused = Assert.Throws<KafkaPropertyException>(() =>
        {
            KafkaProperties properties = Of((name, value));
            properties.ApplyTo(new ProducerOptions());
            properties.ApplyTo(new ConsumerOptions());
        });
        Assert.StartsWith($"{name}={value}: expected", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_level_that_the_codec_does_not_support_is_refused() =>
        Assert.Throws<KafkaPropertyException>(() =>
            Of(("compression.type", "zstd"), ("compression.zstd.level", "99")).ApplyTo(new ProducerOptions())
        );

    [Fact]
    public void Names_without_effect_are_listed() =>
        Assert.Equal(
            ["ack", "metrics.recording.level"],
            Of(("metrics.recording.level", "INFO"), ("linger.ms", "1"), ("ack", "1")).UnknownNames
        );

    [Fact]
    public void Properties_replace_options_and_empty_ones_do_not()
    {
        KafkaProperties properties = Of(
            ("client.id", "shop"),
            ("security.protocol", "SSL"),
            ("compression.type", "gzip"),
            ("compression.gzip.level", "9"),
            ("linger.ms", ""),
            ("group.id", "billing"),
            ("enable.auto.commit", "false"),
            ("auto.offset.reset", "by_duration:pt1h30m"),
            ("partition.assignment.strategy", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor, range")
        );
        ClientOptions client = properties.ApplyTo(ClientOptions.For("any:1"));
        ProducerOptions producer = properties.ApplyTo(new ProducerOptions { Linger = TimeSpan.FromSeconds(1) });
        ConsumerOptions consumer = properties.ApplyTo(new ConsumerOptions());
        Assert.Equal(("shop", SecurityProtocol.Ssl), (client.ClientId, client.Security.Protocol));
        Assert.Equal((CompressionType.Gzip, 9, 1), (producer.Compression, producer.CompressionLevel, producer.Linger.TotalSeconds));
        Assert.Equal(("billing", false), (consumer.GroupId, consumer.AutoCommit));
        Assert.Equal((OffsetReset.ByDuration, TimeSpan.FromMinutes(90)), (consumer.OffsetReset, consumer.OffsetResetAge));
        Assert.Collection(
            consumer.Assignors,
            static first => Assert.IsType<CooperativeStickyAssignor>(first),
            static second => Assert.IsType<RangeAssignor>(second)
        );
    }

    private static KafkaProperties Of(params (string Name, string Value)[] properties) =>
        new(properties.Select(static each => new KeyValuePair<string, string>(each.Name, each.Value)));
}
