using System.Diagnostics;

namespace Moldau.Streams.Tests.Oracle;

/// <summary>Runs <c>Oracle.java</c>, which answers one case after the other.</summary>
internal sealed class JavaOracle : IDisposable
{
    private readonly DirectoryInfo state = Directory.CreateTempSubdirectory("moldau-oracle");
    private readonly Process java;
    private readonly Task<string> errors;

    public JavaOracle(string classes, string source)
    {
        string[] arguments =
        [
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Dlog4j2.level=OFF",
            "-cp",
            classes,
            source,
            state.FullName,
        ];
        java = Process.Start(
            new ProcessStartInfo("java", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        errors = java.StandardError.ReadToEndAsync();
    }

    /// <summary>Returns the lines of a case, with those of its output before the last one.</summary>
    public async Task<string[]> AskAsync(string[] lines)
    {
        await java.StandardInput.WriteLineAsync(string.Join('\n', lines));
        List<string> answer = [];
        while (answer is not [.., "end"])
        {
            answer.Add(
                await java.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(5))
                    ?? throw new InvalidOperationException($"Java has ended: {await errors}")
            );
        }

        return [.. answer];
    }

    public void Dispose()
    {
        java.Kill();
        java.WaitForExit();
        java.Dispose();
        state.Delete(recursive: true);
    }
}
