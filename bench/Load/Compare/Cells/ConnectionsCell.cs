using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Report;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Wire;
using Moldau.Protocol.Messages;

namespace Moldau.Load.Compare.Cells;

/// <summary>What thousands of connections cost that were used once and then say nothing, and whether the busy ones feel them.</summary>
internal sealed class ConnectionsCell()
    : LifeCell(
        "connections",
        "5,000 idle connections and 100 busy ones that send 5,000 one-record requests/s, open loop",
        [new("KiB for each idle one"), new("busy p99 with them : without"), new("busy p99 ms with them"), new(BareRatio)]
    )
{
    private const int Busy = 100,
        RequestsPerSecond = 5000,
        Partitions = 6,
        RecordBytes = 100,
        BareBufferBytes = 16 * 1024;
    private const string BareRatio = "busy p99 with them : without, at a bare request loop";
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        await using BrokerUnderTest broker = await BrokerUnderTest.StartAsync(contender, Tier);
        await Warmup.RunAsync(broker, scale, [Warmup.ReplayAsync]);
        await broker.SettleAsync(scale.DiskCalmWait);
        TestTopic topic = await TestTopic.CreateAsync(broker, Name, Partitions);
        var load = new BusyLoad(topic, BatchTemplate.OfCount(1, RecordBytes), new PartitionLedger(Partitions), scale.LatencyTime);
        Neighbours felt = await MeasureAsync(load, broker.EndPoint, () => broker.ResidentBytes, scale.IdleConnections);
        await Readback.RequireAsync(topic, load.Ledger, load.Batch);
        double[] values = [felt.IdleKibibytes, felt.MillisecondsBeside / felt.MillisecondsAlone, felt.MillisecondsBeside];
        // The loop is the same beside either broker: once a run is enough.
        if (!contender.IsOurs)
            return values;
        using var bare = new BareBroker(broker.Folder, isSynced: false, bufferBytes: BareBufferBytes);
        Neighbours least = await MeasureAsync(
            load with
            {
                Ledger = new PartitionLedger(Partitions),
            },
            bare.EndPoint,
            () => 0,
            scale.IdleConnections
        );
        return [.. values, least.MillisecondsBeside / least.MillisecondsAlone];
    }

    // Before, with, and after the idle ones: a machine that becomes slower or faster meanwhile is no difference between them.
    private static async Task<Neighbours> MeasureAsync(BusyLoad load, IPEndPoint endPoint, Func<long> residentBytes, int idleConnections)
    {
        List<double?> alone = [],
            beside = [];
        await load.MeasureAsync(endPoint, alone);
        long before = residentBytes();
        List<Socket> idle = [];
        try
        {
            for (int i = 0; i < idleConnections; i++)
                idle.Add(await UsedOnceAsync(endPoint));
            await Task.Delay(Settling);
            double kibibytes = (residentBytes() - before) / 1024.0 / idleConnections;
            await load.MeasureAsync(endPoint, beside);
            foreach (Socket socket in idle)
                socket.Dispose();
            await load.MeasureAsync(endPoint, alone);
            return new Neighbours(kibibytes, Spread.Of(alone)!.Median, Spread.Of(beside)!.Median);
        }
        finally
        {
            foreach (Socket socket in idle)
                socket.Dispose();
        }
    }

    private static async Task<Socket> UsedOnceAsync(IPEndPoint endPoint)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(endPoint);
        await socket.SendAsync(EncodedRequest.Encode(new ApiVersionsRequest(), 0));
        byte[] answer = new byte[BareBufferBytes];
        if (await socket.ReceiveAsync(answer) == 0)
            throw new ReplayException("the broker closed a connection");
        return socket;
    }

    private readonly record struct Neighbours(double IdleKibibytes, double MillisecondsAlone, double MillisecondsBeside);

    // What the system does a few times a second for some milliseconds, such as looking through the memory for pages that nobody uses, makes
    // the slowest hundredth of a whole load. Most tenths of a second know nothing of it, and the median is theirs.
    private sealed record BusyLoad(TestTopic Topic, BatchTemplate Batch, PartitionLedger Ledger, TimeSpan Time)
    {
        private static readonly TimeSpan Piece = TimeSpan.FromSeconds(0.1);

        /// <summary>
        /// Adds the p99 of each piece of the time, in milliseconds. The first ones are not counted: connections that have just come are
        /// still being put in order.
        /// </summary>
        public async Task MeasureAsync(IPEndPoint endPoint, List<double?> into)
        {
            // What was written before is synced: the system does it after half a minute, beside whatever is measured then.
            Disk.Settle();
            int pieces = (int)(Time / Piece),
                unsettled = pieces / 3;
            List<long>[] tookIn = [.. Enumerable.Range(0, pieces + unsettled + 1).Select(static _ => new List<long>())];
            long start = 0;
            var plan = new ProducePlan(Batch, Busy, Limits.OpenLoopDepth, 1)
            {
                PerSecond = RequestsPerSecond,
                Took = (due, took) =>
                {
                    if (start == 0)
                        start = due;
                    tookIn[Math.Clamp((int)(Stopwatch.GetElapsedTime(start, due) / Piece), 0, tookIn.Length - 1)].Add(took);
                },
            };
            long each = (long)((pieces + unsettled) * Piece.TotalSeconds * RequestsPerSecond / Busy);
            using ProduceLoad load = await ProduceLoad.ConnectAsync(Topic, plan, Ledger, _ => RequestBudget.OfCount(each), endPoint);
            await ReplayLoop.RunAsync(load.Connections);
            foreach (List<long> took in tookIn.Skip(unsettled).Take(pieces))
                into.Add(took.Order().ElementAt(took.Count * 99 / 100) / 1e6);
        }
    }
}
