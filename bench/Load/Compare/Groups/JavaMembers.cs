using System.Diagnostics;
using System.Globalization;
using Moldau.Load.Compare.Brokers;
using Moldau.Processes;

namespace Moldau.Load.Compare.Groups;

/// <summary>Runs Apache Kafka's consumers as threads of one virtual machine, which compiles <c>GroupMembers.java</c> at its start.</summary>
internal sealed class JavaMembers : IStockMembers
{
    private static readonly string Source = Path.Combine(RepositoryFolder.Root, "bench", "Load", "Compare", "Groups", "GroupMembers.java");

    private readonly GroupWatch watch;
    private readonly Process process;
    private readonly Task reading;

    public JavaMembers(KafkaPeer tools, TestTopic topic, GroupWatch watch)
    {
        this.watch = watch;
        process = Process.Start(tools.DescribeTool([Source, $"{topic.EndPoint}", topic.Name, $"{IStockMembers.PollMs}"]))
            ?? throw new ProgramFailedException($"{Source} did not start");
        reading = ReadAsync();
    }

    public void Start(int member) => process.StandardInput.WriteLine($"start {member}");

    public void Stop(int member) => process.StandardInput.WriteLine($"stop {member}");

    public async ValueTask DisposeAsync()
    {
        process.StandardInput.Close();
        if (await Task.WhenAny(reading, Task.Delay(Limits.Settling)) != reading)
            process.Kill(entireProcessTree: true);
        await reading;
        process.Dispose();
    }

    private async Task ReadAsync()
    {
        Task<string> errors = process.StandardError.ReadToEndAsync();
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            switch (line.Split(' '))
            {
                case ["assigned", var member, .. var partitions]:
                    watch.Assigned(Number(member), partitions.Select(Number));
                    break;
                case ["revoked", var member, .. var partitions]:
                    watch.Revoked(Number(member), partitions.Select(Number));
                    break;
                case ["stopped", var member]:
                    watch.Stopped(Number(member));
                    break;
            }
        }

        watch.Failed($"Java's consumers have ended; they need a JDK (apt-get install openjdk-17-jdk-headless): {await errors}");
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
