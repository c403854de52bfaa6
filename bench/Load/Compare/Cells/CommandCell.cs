using System.Diagnostics;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Cells;

/// <summary>Runs each contender's own commands again and again, as a script does, and kcat beside them.</summary>
internal sealed class CommandCell(int partitions)
    : ServedCell(
        $"commands-{partitions}",
        $"the broker's own commands read one record of a topic with {partitions} partition{(partitions == 1 ? "" : "s")}, and describe it",
        FlushTier.Defaults,
        [new("read: ms"), new("read: CPU-ms"), new("read: times kcat's CPU time"), new("describe: ms"), new("describe: CPU-ms")]
    )
{
    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), partitions);
        await EveryPartition.WriteAsync(broker.EndPoints, topic);
        await broker.SettleAsync(TimeSpan.Zero);
        (NodeProgram program, string address, string name) = (broker.Contender.Program, broker.Bootstrap, topic.Name);
        Cost read = await RepeatAsync(() => ReadAsync(program, address, name), scale.Time);
        Cost describe = await RepeatAsync(() => DescribeAsync(program, address, name), scale.Time);
        double kcat = double.NaN;
        if (ForeignProgramFinder.Kcat.Path is { } path)
        {
            string[] arguments = ["-C", "-b", address, "-t", name, "-p", "0", "-o", "beginning", "-c", "1"];
            kcat = (await RepeatAsync(() => ChildProcess.RunAsync(path, arguments), scale.Time)).ProcessorMs;
        }

        return [read.ElapsedMs, read.ProcessorMs, read.ProcessorMs / kcat, describe.ElapsedMs, describe.ProcessorMs];
    }

    private static Task<Finished> ReadAsync(NodeProgram program, string address, string topic) =>
        RunAsync(
            program,
            ["consume", topic, "--partition", "0", "--from", "beginning", "--max", "1", "-b", address],
            ["console-consumer", "--bootstrap-server", address, "--topic", topic, "--partition=0", "--offset=earliest", "--max-messages=1"]
        );

    private static Task<Finished> DescribeAsync(NodeProgram program, string address, string topic) =>
        RunAsync(
            program,
            ["topic", "describe", topic, "-b", address],
            ["topics", "--bootstrap-server", address, "--describe", "--topic", topic]
        );

    private static Task<Finished> RunAsync(NodeProgram program, string[] ours, string[] theirs) =>
        program is KafkaPeer peer ? peer.RunToolAsync(theirs) : ChildProcess.RunAsync(((MoldauProgram)program).Executable, ours);

    private static async Task<Cost> RepeatAsync(Func<Task<Finished>> run, TimeSpan time)
    {
        // The first run reads the program from the disk.
        if ((await run()).Succeeded().Output.Length == 0)
            throw new ReplayException("a command printed nothing");
        (TimeSpan before, long began) = (ProcessTree.EndedChildrenTime(), Stopwatch.GetTimestamp());
        int count = 0;
        do
        {
            (await run()).Succeeded();
            count++;
        } while (Stopwatch.GetElapsedTime(began) < time);
        return new Cost(
            Stopwatch.GetElapsedTime(began).TotalMilliseconds / count,
            (ProcessTree.EndedChildrenTime() - before).TotalMilliseconds / count
        );
    }

    private readonly record struct Cost(double ElapsedMs, double ProcessorMs);
}
