using System.Diagnostics;
using System.Globalization;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>
/// Formats with a generated properties file, and starts with a command that names another one. Only ports and folders are overridden.
/// </summary>
/// <param name="executable">The path of the program.</param>
/// <param name="start">The arguments that start a node.</param>
internal sealed class PropertiesFileProgram(string executable, IReadOnlyList<string> start) : NodeProgram
{
    private readonly MoldauProgram _formatting = new(executable);

    public override string Name => "moldau";

    public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => _formatting.PrepareAsync(setup, token);

    public override ProcessStartInfo Start(NodeSetup setup)
    {
        string clients = string.Create(CultureInfo.InvariantCulture, $"PLAINTEXT://127.0.0.1:{setup.Port}"),
            controller = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{setup.Port + 1}");
        return ChildProcess.Describe(
            executable,
            [
                .. start,
                "--set",
                $"log.dirs={setup.DataFolder}",
                "--set",
                $"listeners={clients},CONTROLLER://{controller}",
                "--set",
                $"advertised.listeners={clients},CONTROLLER://{controller}",
                "--set",
                $"controller.quorum.bootstrap.servers={controller}",
            ]
        );
    }
}
