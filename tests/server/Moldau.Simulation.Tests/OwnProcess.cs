using System.Diagnostics;

namespace Moldau.Simulation.Tests;

/// <summary>Runs this program once more, as a process of its own.</summary>
internal static class OwnProcess
{
    public static (int Exit, string Output) Run(params string[] arguments)
    {
        string program = Environment.ProcessPath!;
        bool hosted = Path.GetFileNameWithoutExtension(program) == "dotnet";
        ProcessTextOutput run = Process.RunAndCaptureText(
            program,
            hosted ? [typeof(OwnProcess).Assembly.Location, .. arguments] : arguments
        );
        return (run.ExitStatus.ExitCode, run.StandardOutput);
    }
}
