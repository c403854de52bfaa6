using System.Reflection;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Waiting;

/// <summary>Tests time spans that stand for no limit, and those that make no sense.</summary>
public sealed class TimeLimitTests
{
    public static TheoryData<Type, string> Options =>
        [
            .. from type in new[] { typeof(ClientOptions), typeof(ProducerOptions), typeof(ConsumerOptions), typeof(ShareConsumerOptions) }
            from property in type.GetProperties()
            // An age of records is no time limit.
            where property.PropertyType == typeof(TimeSpan) && property.Name != nameof(ConsumerOptions.OffsetResetAge)
            select (type, property.Name),
        ];

    [Theory, MemberData(nameof(Options))]
    public void Every_time_span_can_be_infinite_but_not_negative(Type options, string name)
    {
        foreach (TimeSpan infinite in new[] { Timeout.InfiniteTimeSpan, TimeSpan.MaxValue })
            Assert.InRange(Set(infinite), TimeSpan.FromDays(20), TimeSpan.FromDays(24.8));
        Exception refused = Assert.Throws<TargetInvocationException>(() => Set(TimeSpan.FromSeconds(-5))).InnerException!;
        Assert.Equal(name, Assert.IsType<ArgumentOutOfRangeException>(refused).ParamName);

        TimeSpan Set(TimeSpan value)
        {
            PropertyInfo property = options.GetProperty(name)!;
            object target = Activator.CreateInstance(options)!;
            property.SetValue(target, value);
            return (TimeSpan)property.GetValue(target)!;
        }
    }

    [Fact]
    public void A_producer_without_time_limits_delivers()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world, Endless);
            var options = new ProducerOptions
            {
                Idempotence = false,
                DeliveryTimeout = Timeout.InfiniteTimeSpan,
                RequestTimeout = Timeout.InfiniteTimeSpan,
                BlockTimeout = Timeout.InfiniteTimeSpan,
                CloseTimeout = Timeout.InfiniteTimeSpan,
            };
            await using var producer = new Producer(client, options);
            await producer.ProduceAsync(new ProducerRecord("t", "x"u8.ToArray()));
        });
    }

    [Fact]
    public void A_consumer_without_time_limits_stays_in_its_group()
    {
        using SimulatedWorld world = new(2);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t").Partitions[0].Append();
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world, Endless);
            var options = new ConsumerOptions
            {
                GroupId = "g",
                OffsetReset = OffsetReset.Earliest,
                PollIntervalMax = Timeout.InfiniteTimeSpan,
                FetchWaitMax = Timeout.InfiniteTimeSpan,
                CloseTimeout = Timeout.InfiniteTimeSpan,
            };
            await using var consumer = new Consumer(client, options);
            consumer.Subscribe(["t"]);
            Assert.Single(await consumer.PollAsync(TimeSpan.MaxValue));
            await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));
            Assert.DoesNotContain(cluster.Asked, static asked => asked.Request is LeaveGroupRequest);
        });
    }

    private static ClientOptions Endless(ClientOptions options) =>
        options with
        {
            RequestTimeout = Timeout.InfiniteTimeSpan,
            ConnectTimeout = Timeout.InfiniteTimeSpan,
            OperationTimeout = Timeout.InfiniteTimeSpan,
            MetadataMaxAge = Timeout.InfiniteTimeSpan,
        };
}
