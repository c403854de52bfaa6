using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>Represents a Kafka-compatible server that can be started with a <see cref="NodeSetup"/>.</summary>
public abstract class NodeProgram
{
    public abstract string Name { get; }

    /// <summary>Returns Apache Kafka if <c>MOLDAU_COMPAT_TARGET</c> is <c>kafka</c>, otherwise Moldau.</summary>
    /// <exception cref="InvalidOperationException">Apache Kafka is requested but not installed.</exception>
    public static NodeProgram FromEnvironment() =>
        Environment.GetEnvironmentVariable("MOLDAU_COMPAT_TARGET") == "kafka"
            ? KafkaPeer.Find() ?? throw new InvalidOperationException(KafkaPeer.Absence)
            : new MoldauProgram(MoldauProgram.BuiltExecutable());

    /// <summary>Prepares the folder for the first start. Does nothing if the folder is already prepared.</summary>
    public abstract Task PrepareAsync(NodeSetup setup, CancellationToken token);

    /// <summary>Returns the start information of the server process.</summary>
    public abstract ProcessStartInfo Start(NodeSetup setup);

    protected static bool IsFormatted(NodeSetup setup) => File.Exists(Path.Combine(setup.DataFolder, "meta.properties"));
}

/// <summary>Represents the <c>moldau</c> executable.</summary>
public sealed class MoldauProgram(string executable) : NodeProgram
{
    public override string Name => "moldau";

    public string Executable { get; } = executable;

    /// <summary>Returns the path in <c>MOLDAU_EXE</c>, or the executable in the build output of the current configuration.</summary>
    /// <exception cref="InvalidOperationException">The executable does not exist.</exception>
    public static string BuiltExecutable()
    {
        string name = OperatingSystem.IsWindows() ? "moldau.exe" : "moldau";
        string build = Path.Combine(RepositoryFolder.Root, "src", "Moldau", "bin", RepositoryFolder.Configuration, "net11.0");
        string place = Environment.GetEnvironmentVariable("MOLDAU_EXE") is { Length: > 0 } given ? given : Path.Combine(build, name);
        return File.Exists(place)
            ? place
            : throw new InvalidOperationException($"no executable at {place}: build src/Moldau or set MOLDAU_EXE");
    }

    public override async Task PrepareAsync(NodeSetup setup, CancellationToken token)
    {
        Directory.CreateDirectory(setup.Folder);
        if (!setup.ByPropertiesFile)
            return;
        setup.WriteProperties();
        if (IsFormatted(setup))
            return;
        string[] format = ["storage", "format", .. setup.FormatOptions, "--cluster-id", setup.FormatId, "--config", setup.PropertiesFile];
        (await ChildProcess.RunAsync(Executable, format, token: token)).Succeeded();
    }

    public override ProcessStartInfo Start(NodeSetup setup)
    {
        List<string> arguments =
            setup.ByPropertiesFile ? ["start", "--config", setup.PropertiesFile]
            : setup.Seat is { } seat ? ["start", "--node", $"{seat.Node}", "--cluster", seat.Addresses, "--data", setup.DataFolder]
            : ["start", "--data", setup.DataFolder, "--listen", setup.Bootstrap];
        if (!setup.ByPropertiesFile)
            arguments.AddRange(setup.Settings.SelectMany(setting => new[] { "--set", $"{setting.Key}={setting.Value}" }));
        if (!setup.ByPropertiesFile && setup.LogLevel is { } level)
            arguments.AddRange(["--log-level", level]);
        return ChildProcess.Describe(Executable, arguments);
    }
}
