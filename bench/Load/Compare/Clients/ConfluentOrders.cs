using System.Diagnostics;
using Confluent.Kafka;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Clients;

/// <summary>Writes and reads orders with Confluent.Kafka.</summary>
internal static class ConfluentOrders
{
    /// <summary>Writes orders, with a report for each, and returns the time from the second one on.</summary>
    public static TimeSpan Produce(TestTopic topic, int records)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = topic.EndPoint.ToString(),
            Acks = Acks.All,
            EnableIdempotence = true,
        };
        long failed = 0;
        using IProducer<string, Order> producer = new ProducerBuilder<string, Order>(config)
            .SetValueSerializer(new ConfluentJson())
            .SetLogHandler(static (_, _) => { })
            .Build();
        Send(0);
        producer.Flush(Limits.StockRun);
        long began = Stopwatch.GetTimestamp();
        for (int i = 1; i < records; i++)
            Send(i);
        producer.Flush(Limits.StockRun);
        return failed == 0 ? Stopwatch.GetElapsedTime(began) : throw new ReplayException($"librdkafka has not delivered {failed} records");

        void Send(int number)
        {
            while (true)
            {
                try
                {
                    producer.Produce(topic.Name, new Message<string, Order> { Key = $"{number}", Value = Order.Of(number) }, report =>
                        failed += report.Error.IsError ? 1 : 0
                    );
                    return;
                }
                catch (ProduceException<string, Order> full) when (full.Error.Code == ErrorCode.Local_QueueFull)
                {
                    producer.Poll(TimeSpan.FromMilliseconds(5));
                }
            }
        }
    }

    /// <summary>Reads orders and returns the time from the first one on.</summary>
    public static TimeSpan Consume(TestTopic topic, int records)
    {
        using IConsumer<string, Order> consumer = Open(topic, isCommittedByLoop: false);
        long began = 0,
            sum = 0;
        for (int read = 0; read < records; read++)
        {
            sum += Next(consumer).Message.Value.Number;
            if (read == 0)
                began = Stopwatch.GetTimestamp();
        }

        TimeSpan took = Stopwatch.GetElapsedTime(began);
        consumer.Close();
        JsonWork.Check(sum, records);
        return took;
    }

    /// <summary>Opens a consumer of Confluent.Kafka that is subscribed to the topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="isCommittedByLoop">Whether the caller stores the offset of each record that it has handled.</param>
    public static IConsumer<string, Order> Open(TestTopic topic, bool isCommittedByLoop)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = topic.EndPoint.ToString(),
            GroupId = $"{topic.Name}-confluent",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoOffsetStore = !isCommittedByLoop,
        };
        IConsumer<string, Order> consumer = new ConsumerBuilder<string, Order>(config)
            .SetValueDeserializer(new ConfluentJson())
            .SetLogHandler(static (_, _) => { })
            .Build();
        consumer.Subscribe(topic.Name);
        return consumer;
    }

    /// <summary>Returns the next order.</summary>
    public static ConsumeResult<string, Order> Next(IConsumer<string, Order> consumer) =>
        consumer.Consume(Limits.StockRun) ?? throw new ReplayException($"librdkafka read no record for {Limits.StockRun}");
}
