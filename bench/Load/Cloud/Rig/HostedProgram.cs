using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Load.Cloud.Rig;

/// <summary>Runs Moldau or Apache Kafka on a host, as a broker and one of the voters.</summary>
internal sealed class HostedProgram(NodeProgram program, Host host, Volume volume, IReadOnlyList<Host> voters) : NodeProgram
{
    public override string Name => program.Name;

    public override async Task PrepareAsync(NodeSetup setup, CancellationToken token)
    {
        string[] properties =
        [
            "process.roles=broker,controller",
            $"node.id={host.Id}",
            $"broker.rack=zone-{host.Id}",
            $"log.dirs={volume.LogDirectory}",
            $"listeners=PLAINTEXT://{host.Address}:{setup.Port},CONTROLLER://{host.Address}:{setup.Port + 1}",
            "controller.listener.names=CONTROLLER",
            $"controller.quorum.voters={string.Join(',', voters.Select(voter => $"{voter.Id}@{voter.Address}:{setup.Port + 1}"))}",
            $"min.insync.replicas={Math.Min(2, voters.Count)}",
            .. setup.Settings.Select(static each => $"{each.Key}={each.Value}"),
        ];
        await File.WriteAllLinesAsync(setup.PropertiesFile, properties, token);
        string[] format = ["storage", "format", "--cluster-id", setup.FormatId, "--config", setup.PropertiesFile];
        ProcessStartInfo start = program is KafkaPeer peer
            ? peer.DescribeTool(format, "-XX:TieredStopAtLevel=1")
            : ChildProcess.Describe(((MoldauProgram)program).Executable, format);
        (await ChildProcess.RunAsync(host.Place(start), token: token)).Succeeded();
    }

    public override ProcessStartInfo Start(NodeSetup setup) => host.Place(program.Start(setup with { ByPropertiesFile = true }));
}
