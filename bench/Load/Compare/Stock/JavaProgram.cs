using System.Diagnostics;
using System.Globalization;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>
/// Runs a Java program of this folder that answers each line with <c>result NUMBER...</c>. One virtual machine serves all runs of both
/// brokers, so that the clients' code is compiled once and not beside a measurement. It exits with this process.
/// </summary>
internal sealed class JavaProgram
{
    private static readonly Dictionary<string, JavaProgram> Running = [];

    private readonly string name;
    private readonly Process process;
    private readonly Task<string> errors;

    private JavaProgram(KafkaPeer tools, string name)
    {
        this.name = name;
        string source = Path.Combine(RepositoryFolder.Root, "bench", "Load", "Compare", "Stock", $"{name}.java");
        process = Process.Start(tools.DescribeTool([source])) ?? throw new ProgramFailedException($"{source} did not start");
        errors = process.StandardError.ReadToEndAsync();
    }

    /// <summary>Returns the virtual machine of a program, which is started if there is none.</summary>
    /// <param name="scale">The source of Apache Kafka's clients.</param>
    /// <param name="name">The class of the program.</param>
    /// <param name="firstLine">A line that the program reads at its start, and does not answer.</param>
    /// <exception cref="ReplayException">The clients are missing.</exception>
    public static JavaProgram Of(CellScale scale, string name, string? firstLine = null)
    {
        if (Running.TryGetValue(name, out JavaProgram? program))
            return program;
        KafkaPeer tools = scale.Tools ?? throw new ReplayException("Apache Kafka's clients are not here: name them by --peer");
        program = new JavaProgram(tools, name);
        Running.Add(name, program);
        if (firstLine is not null)
            program.process.StandardInput.WriteLine(firstLine);
        return program;
    }

    /// <summary>Carries out a command of the program, and returns its numbers.</summary>
    /// <exception cref="ReplayException">A client has failed or is stuck. The virtual machine was killed.</exception>
    public async Task<double[]> AskAsync(string command)
    {
        await process.StandardInput.WriteLineAsync(command);
        Task<string?> answer = process.StandardOutput.ReadLineAsync();
        if (await Task.WhenAny(answer, Task.Delay(Limits.StockRun)) == answer && (await answer)?.Split(' ') is ["result", .. var numbers])
            return [.. numbers.Select(static number => double.Parse(number, CultureInfo.InvariantCulture))];
        Running.Remove(name);
        process.Kill(entireProcessTree: true);
        throw new ReplayException($"Java's clients, which need a JDK, have failed in '{command}': {await answer}\n{await errors}");
    }
}
