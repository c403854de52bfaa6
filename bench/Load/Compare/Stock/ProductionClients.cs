using System.Diagnostics;
using System.Globalization;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>
/// Runs <c>ProductionClients.java</c>. One virtual machine serves all runs of both brokers, so that the clients' code is compiled once and
/// not beside a measurement. It exits with this process.
/// </summary>
internal sealed class ProductionClients
{
    private static readonly string Source = Path.Combine(
        RepositoryFolder.Root,
        "bench",
        "Load",
        "Compare",
        "Stock",
        "ProductionClients.java"
    );
    private static ProductionClients? running;

    private readonly Process process;
    private readonly Task<string> errors;

    private ProductionClients(KafkaPeer tools)
    {
        process = Process.Start(tools.DescribeTool([Source])) ?? throw new ProgramFailedException($"{Source} did not start");
        errors = process.StandardError.ReadToEndAsync();
        process.StandardInput.WriteLine(EncryptedListener.Certificate.Replace('\n', '|'));
    }

    /// <summary>Returns the virtual machine, which is started if there is none.</summary>
    public static ProductionClients Of(KafkaPeer tools) => running ??= new ProductionClients(tools);

    /// <summary>Carries out a command of the program, and returns its numbers.</summary>
    /// <exception cref="ReplayException">A client has failed or is stuck. The next call starts another virtual machine.</exception>
    public async Task<double[]> RunAsync(string command, string bootstrap, string topic, TimeSpan time)
    {
        await process.StandardInput.WriteLineAsync($"{command} {bootstrap} {topic} {(long)time.TotalMilliseconds}");
        Task<string?> answer = process.StandardOutput.ReadLineAsync();
        if (await Task.WhenAny(answer, Task.Delay(Limits.StockRun)) == answer && (await answer)?.Split(' ') is ["result", .. var numbers])
            return [.. numbers.Select(static number => double.Parse(number, CultureInfo.InvariantCulture))];
        running = null;
        process.Kill(entireProcessTree: true);
        throw new ReplayException($"Java's clients, which need a JDK, have failed in '{command}': {await answer}\n{await errors}");
    }
}
