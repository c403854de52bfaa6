using System.Diagnostics;
using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Compat.Mirrors;

/// <summary>Runs the migration in docs/deploy/mirroring.md as it is written, with the addresses and the folder of a test.</summary>
/// <param name="peer">Has Kafka's tools.</param>
/// <param name="folder">The working directory, whose folder <c>secrets</c> stands for that of the brokers.</param>
/// <param name="source">The address of the source.</param>
internal sealed partial class MirroringPage(KafkaPeer peer, string folder, string source)
{
    private readonly string[] steps = File.ReadAllText(Path.Combine(RepositoryFolder.Root, "docs", "deploy", "mirroring.md"))
        .Replace("old:9093", source, StringComparison.Ordinal)
        .Replace("/etc/moldau/", folder + "/", StringComparison.Ordinal)
        .Split("\n## ")
        .Single(static section => section.StartsWith("Migrate from Kafka", StringComparison.Ordinal))
        .Split("\n### ");

    /// <summary>Returns the properties files in a step.</summary>
    public string[] Properties(int step) => [.. PropertiesBlock().Matches(steps[step]).Select(static block => block.Groups[1].Value)];

    /// <summary>Runs the commands of a step, which must succeed, and returns their output.</summary>
    /// <param name="step">The number of the step.</param>
    /// <param name="moldau">The address of the Moldau cluster.</param>
    /// <param name="token">Stops waiting.</param>
    /// <param name="answer">The options that answer the command's question.</param>
    public async Task<string> RunAsync(int step, string moldau, CancellationToken token, params string[] answer)
    {
        MatchCollection commands = Command().Matches(steps[step].Replace("\\\n", "", StringComparison.Ordinal));
        Assert.NotEmpty(commands);
        string output = "";
        foreach (Match command in commands)
        {
            string[] words = [.. command.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static word => word.Trim('\''))];
            ProcessStartInfo start =
                words[0] == "moldau"
                    ? ChildProcess.Describe(MoldauProgram.BuiltExecutable(), [.. words[1..], "--bootstrap", moldau, .. answer])
                    : peer.DescribeTool([words[0]["kafka-".Length..^".sh".Length], .. words[1..]], JavaOptions.ForShortRun(false));
            start.WorkingDirectory = folder;
            Finished finished = await ChildProcess.RunAsync(start, timeout: TimeSpan.FromMinutes(2), token: token);
            TestContext.Current.TestOutputHelper?.WriteLine($"$ {command.Value}\n{finished.Output}{finished.Errors}");
            output += finished.Succeeded().Output;
        }

        return output;
    }

    [GeneratedRegex("```properties\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex PropertiesBlock();

    // In a block, or within a sentence and with the name of the mirror as its only argument.
    [GeneratedRegex(@"(?<=^(\$ )?)(kafka-\w+\.sh|moldau mirror) .*|(?<=`)moldau mirror \w+ prod(?=`)", RegexOptions.Multiline)]
    private static partial Regex Command();
}
