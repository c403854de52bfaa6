using System.Diagnostics;
using System.Text;

namespace Moldau.Processes;

/// <summary>Represents the result of a program: its exit code and output.</summary>
public sealed record Finished(int ExitCode, string Output, string Errors)
{
    /// <summary>Gets the non-empty lines of the output.</summary>
    public string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns this result if the exit code is 0.</summary>
    /// <exception cref="ProgramFailedException">The exit code is not 0.</exception>
    public Finished Succeeded() =>
        ExitCode == 0 ? this : throw new ProgramFailedException($"exit code {ExitCode}\n{Tail(Errors)}\n{Tail(Output)}");

    private static string Tail(string text) => text.Length <= 4000 ? text : "…" + text[^4000..];
}

/// <summary>Thrown when a program fails or exceeds its timeout.</summary>
public sealed class ProgramFailedException(string message) : Exception(message);

/// <summary>Runs programs with a timeout and bounded output.</summary>
public static class ChildProcess
{
    /// <summary>Runs a program to its end.</summary>
    /// <param name="file">The path or name of the program.</param>
    /// <param name="arguments">The arguments, passed without shell expansion.</param>
    /// <param name="input">The text for standard input; null for empty input.</param>
    /// <param name="environment">Additional environment variables.</param>
    /// <param name="timeout">The maximum duration. Default: <see cref="Limits.ProgramRun"/>.</param>
    /// <param name="token">Kills the program when cancelled.</param>
    /// <exception cref="ProgramFailedException">The program exceeded the timeout.</exception>
    public static Task<Finished> RunAsync(
        string file,
        IEnumerable<string> arguments,
        string? input = null,
        IReadOnlyDictionary<string, string>? environment = null,
        TimeSpan? timeout = null,
        CancellationToken token = default
    ) => RunAsync(Describe(file, arguments, environment), input, timeout, token);

    /// <summary>Runs a program that <see cref="Describe"/> has described to its end.</summary>
    /// <exception cref="ProgramFailedException">The program exceeded the timeout.</exception>
    public static async Task<Finished> RunAsync(
        ProcessStartInfo start,
        string? input = null,
        TimeSpan? timeout = null,
        CancellationToken token = default
    )
    {
        using Process process = Process.Start(start) ?? throw new ProgramFailedException($"{start.FileName} did not start");
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(token);
        deadline.CancelAfter(timeout ?? Limits.ProgramRun);
        Task<string> output = ReadAsync(process.StandardOutput),
            errors = ReadAsync(process.StandardError);
        Task writing = WriteAsync(process, input);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
            string command = $"{Path.GetFileName(start.FileName)} {string.Join(' ', start.ArgumentList)}";
            throw new ProgramFailedException($"{command} was ended after {timeout ?? Limits.ProgramRun}\n{await errors}\n{await output}");
        }

        await writing;
        return new Finished(process.ExitCode, await output, await errors);
    }

    /// <summary>Runs a program and passes each line of its output to a callback, for output that is too long to keep.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="ProgramFailedException">The program exceeded the timeout.</exception>
    public static async Task<int> ReadLinesAsync(ProcessStartInfo start, Action<string> onLine, TimeSpan timeout, CancellationToken token)
    {
        using Process process = Process.Start(start) ?? throw new ProgramFailedException($"{start.FileName} did not start");
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(token);
        deadline.CancelAfter(timeout);
        process.StandardInput.Close();
        Task<string> errors = ReadAsync(process.StandardError);
        try
        {
            while (await process.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
                onLine(line);
            await process.WaitForExitAsync(deadline.Token);
            await errors;
            return process.ExitCode;
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new ProgramFailedException($"{Path.GetFileName(start.FileName)} was ended after {timeout}");
        }
    }

    /// <summary>Returns the start information for a program with redirected UTF-8 streams.</summary>
    public static ProcessStartInfo Describe(
        string file,
        IEnumerable<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        var utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        var start = new ProcessStartInfo(file, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = utf8,
            StandardOutputEncoding = utf8,
            StandardErrorEncoding = utf8,
        };
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        return start;
    }

    private static async Task WriteAsync(Process process, string? input)
    {
        try
        {
            if (input != null)
                await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program may exit before it has read all input. Its exit code tells whether that is an error.
        }
    }

    private static async Task<string> ReadAsync(StreamReader reader)
    {
        var text = new StringBuilder();
        char[] buffer = new char[16 * 1024];
        for (int read; (read = await reader.ReadAsync(buffer.AsMemory())) > 0; )
            if (text.Length + read <= Limits.OutputBytesMax)
                text.Append(buffer, 0, read);
        return text.ToString();
    }
}
