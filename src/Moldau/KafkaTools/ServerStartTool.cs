using System.Diagnostics;
using Moldau.Commands;
using Moldau.Starting.Images;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-server-start</c> by <c>moldau start</c>.</summary>
internal static class ServerStartTool
{
    public static KafkaTool Create() =>
        new(
            "Run a node from the properties file that is given as an argument.",
            RunAsync,
            new("override KEY=VALUE", "Override a key of the file; repeatable."),
            new("daemon", "Run in the background, and log to kafkaServer.out in $LOG_DIR or ./logs.")
        );

    /// <summary>Returns the command that starts this program again. A local .NET tool runs as <c>dotnet moldau.dll</c>.</summary>
    public static string[] CommandOf(string process, string assembly) =>
        Path.GetFileName(process) == "dotnet" ? [process, assembly] : [process];

    private static async Task<int> RunAsync(ToolLine line)
    {
        if (line.Words is not [var file])
            throw new ToolUsageException("Expected [-daemon] server.properties [--override KEY=VALUE]...");
        if (!File.Exists(file))
            throw JavaException.NoSuchFile(file);
        // Only the start scripts of Kafka's images read their variables. A leftover retention time would otherwise delete records.
        Environment.SetEnvironmentVariable(KafkaEnvironment.Switch, null);
        string[] start =
        [
            "start",
            "--config",
            file,
            .. line.All("override").SelectMany(static pair => (string[])["--set", pair.Contains('=') ? pair : $"{pair}="]),
        ];
        int code = line.Has("daemon")
            ? await DetachAsync(start)
            : await MoldauCommands.InvokeAsync(MoldauCommands.Create(start).Parse(start));
        return code is ExitCode.Success or ExitCode.Interrupted or ExitCode.Terminated ? code : ExitCode.Failure;
    }

    private static async Task<int> DetachAsync(string[] start)
    {
        const string Shell = "/bin/sh";
        if (!File.Exists(Shell))
            throw new ToolUsageException($"-daemon needs {Shell}; run the node in the foreground or as a service");
        string folder = Environment.GetEnvironmentVariable("LOG_DIR") is { Length: > 0 } given ? given : "logs";
        string log = Path.Join(Directory.CreateDirectory(folder).FullName, "kafkaServer.out");
        string[] program = CommandOf(Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]);
        // The shell makes the node ignore SIGHUP, as nohup does in Kafka's script.
        using var shell = Process.Start(Shell, ["-c", "exec >\"$0\"; trap '' HUP; \"$@\" 2>&1 </dev/null &", log, .. program, .. start]);
        await shell.WaitForExitAsync();
        return shell.ExitCode;
    }
}
