using System.Diagnostics;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Load.Mirrors;

/// <summary>Writes 10 MB a second to the source in an open loop, and times each record until a consumer of the copy has it.</summary>
internal static class MirrorLag
{
    private const int RecordsPerSecond = 10_000,
        RecordBytes = 1000;

    /// <summary>Returns the latencies in milliseconds, in order. A quarter of the time is added for the warm-up.</summary>
    public static async Task<double[]> MeasureAsync(Producer producer, Consumer consumer, string topic, int partitions, TimeSpan time)
    {
        int measured = (int)(time.TotalSeconds * RecordsPerSecond),
            all = measured + (measured / 4);
        consumer.Assign([.. Enumerable.Range(0, partitions).Select(i => new TopicPartition(topic, i))]);
        var watch = Stopwatch.StartNew();
        Task sending = Task.Run(async () =>
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
            byte[] noise = new byte[RecordBytes - sizeof(int)];
            new Random(1).NextBytes(noise);
            for (int sent = 0; sent < all; await pace.WaitForNextTickAsync())
            {
                for (; sent < all && sent < watch.Elapsed.TotalSeconds * RecordsPerSecond; sent++)
                {
                    byte[] value = [.. BitConverter.GetBytes(sent), .. noise];
                    await producer.EnqueueAsync(new ProducerRecord(topic, value) { Partition = sent % partitions });
                }
            }
        });
        double[] latencies = new double[all];
        for (int received = 0; received < all; )
        {
            if (watch.Elapsed > (time * 2) + TimeSpan.FromSeconds(20))
                throw new ProgramFailedException($"the copy has only {received} of {all} records");
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
            {
                int number = BitConverter.ToInt32(record.Value.Span);
                latencies[number] = watch.Elapsed.TotalMilliseconds - (number * 1000.0 / RecordsPerSecond);
                received++;
            }
        }

        await sending;
        return [.. latencies[^measured..].Order()];
    }
}
