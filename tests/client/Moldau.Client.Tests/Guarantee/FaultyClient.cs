using System.Buffers.Binary;
using System.Net;
using System.Runtime.CompilerServices;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Plants bugs in what a client does, through its network and its clock.</summary>
internal static class FaultyClient
{
    public static KafkaClient Create(SimulatedService service, ClientOptions options, PlantedBug bug)
    {
        SimulatedProcess process = ProcessOf(service);
        return bug switch
        {
            PlantedBug.CommitsAhead => Committing(static partition => partition.CommittedOffset++),
            PlantedBug.CommitsNoEpoch => Committing(static partition => partition.CommittedLeaderEpoch = -1),
            PlantedBug.ForgetsPartitions => Committing(static partition => partition.CommittedMetadata = ""),
            PlantedBug.SlowClock => new(options, process.Transport, new SlowScheduler(process.Scheduler)),
            _ => service.CreateClient(options),
        };

        KafkaClient Committing(Action<OffsetCommitRequest.OffsetCommitRequestPartition> change) =>
            new(options, new Transport(process.Transport, change), process.Scheduler);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "process")]
    private static extern ref SimulatedProcess ProcessOf(SimulatedService service);

    private sealed class Transport(ITransport inner, Action<OffsetCommitRequest.OffsetCommitRequestPartition> change) : ITransport
    {
        public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new Connection(await inner.ConnectAsync(host, port, cancellation), change);

        public IListener Listen(string host, int port) => inner.Listen(host, port);
    }

    private sealed class Connection(IConnection inner, Action<OffsetCommitRequest.OffsetCommitRequestPartition> change) : IConnection
    {
        public EndPoint Remote => inner.Remote;

        public EndPoint Local => inner.Local;

        public ValueTask WaitReadableAsync(CancellationToken cancellation) => inner.WaitReadableAsync(cancellation);

        public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation) => inner.ReceiveAsync(target, cancellation);

        public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
        {
            List<WireSegment> frames = [];
            for (byte[] rest = [.. segments.SelectMany(static segment => segment.Memory.ToArray())]; rest.Length > 0; )
            {
                int size = MessageFrame.SizeBytes + BinaryPrimitives.ReadInt32BigEndian(rest);
                frames.Add(new WireSegment(Rewrite(rest[..size])));
                rest = rest[size..];
            }

            return inner.SendAsync(frames, cancellation);
        }

        public void Abort() => inner.Abort();

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        private byte[] Rewrite(byte[] frame)
        {
            byte[] body = frame[MessageFrame.SizeBytes..];
            MessageFrame.TryPeek(body, out ApiKey api, out short version, out int id);
            if (api != ApiKey.OffsetCommit)
                return frame;
            var reader = new WireReader(body);
            MessageFrame.ReadRequestHeader(ref reader, new RequestHeader());
            var request = new OffsetCommitRequest();
            request.Read(ref reader, version);
            foreach (
                OffsetCommitRequest.OffsetCommitRequestPartition partition in request.Topics.SelectMany(static topic => topic.Partitions)
            )
                change(partition);
            using var writer = new WireWriter();
            MessageFrame.WriteRequest(writer, request, version, id, clientId: null);
            return writer.ToArray();
        }
    }

    private sealed class SlowScheduler(IScheduler inner) : IScheduler
    {
        public TimeProvider Time { get; } = new SlowClock(inner.Time);

        public void FillRandom(Span<byte> target) => inner.FillRandom(target);

        public Task Start(string name, Func<Task> loop) => inner.Start(name, loop);

        public Task RunBlocking(Action work) => inner.RunBlocking(work);

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);
    }

    // Timers are right, but measured times are half as long, so that a lease lasts twice as long as the session.
    private sealed class SlowClock(TimeProvider inner) : TimeProvider
    {
        public override long TimestampFrequency => inner.TimestampFrequency;

        public override long GetTimestamp() => inner.GetTimestamp() / 2;

        public override DateTimeOffset GetUtcNow() => inner.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            inner.CreateTimer(callback, state, dueTime, period);
    }
}
