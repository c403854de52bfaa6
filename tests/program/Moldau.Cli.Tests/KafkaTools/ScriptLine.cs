using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Cli.Tests.KafkaTools;

/// <summary>Represents a line <c>TOOL ARGUMENT... [&lt; INPUT]</c> of a script. Blanks separate arguments, and the input has the escapes of C#.</summary>
internal sealed record ScriptLine(string Text, string Tool, string[] Arguments, string Input)
{
    public static string Folder { get; } = Path.Join(RepositoryFolder.Root, "tests", "program", "Moldau.Cli.Tests", "KafkaTools");

    /// <summary>Reads a script, and replaces each <c>$NAME</c> with its variable.</summary>
    public static ScriptLine[] Read(string file, Dictionary<string, string> variables) =>
        [
            .. from text in File.ReadLines(Path.Join(Folder, file))
            where text is [not '#', ..]
            let parts = Regex.Replace(text, @"\$([A-Z]+)", name => variables[name.Groups[1].Value]).Split(" < ")
            let words = parts[0].Split(' ')
            select new ScriptLine(text, words[0], words[1..], Regex.Unescape(parts.ElementAtOrDefault(1) ?? "")),
        ];

    /// <summary>Returns how our result differs from that of Kafka's tool, or null if it does not.</summary>
    public string? Compare(Finished kafka, Finished ours)
    {
        (string expected, string actual) = (Normalize(kafka.Output), Normalize(ours.Output));
        string[] exceptions =
        [
            .. Regex.Matches(kafka.Errors, @"org\.apache\.kafka\.common\.[\w.]+Exception").Select(static match => match.Value),
        ];
        bool namesException = exceptions.Length == 0 || exceptions.Any(name => ours.Errors.Contains(name, StringComparison.Ordinal));
        return
            kafka.ExitCode == ours.ExitCode
            && expected == actual
            && namesException
            && (ours.ExitCode == 0 || ours.Errors.Length + actual.Length > 0)
            ? null
            : $"=== {Text}\n--- Kafka: {kafka.ExitCode} {string.Join(' ', exceptions.Distinct())}\n{expected}--- Moldau: {ours.ExitCode} {ours.Errors}\n{actual}";
    }

    /// <summary>Removes what differs between two runs of Kafka's own tool, and two reasons that Moldau gives in its own words.</summary>
    private string Normalize(string output) =>
        Tool switch
        {
            "topics" => Regex.Replace(output, @"(?<=TopicId: )[\w-]{22}|(?<=cleanup\.policy: ).*(?= one of:)", "…"),
            "consumer-groups" => Regex.Replace(output, "(?<=` is invalid: ).+", "…"),
            "storage" => Regex.Replace(output, @"(?<=^|directory\.id=)[\w-]{22}(?=,|$)", "ID"),
            "console-consumer" => Regex.Replace(output, @"CreateTime:\d{13}", "CreateTime:TIME"),
            "metadata-quorum" => Regex.Replace(output, @"(?<=HighWatermark: +|\t)\d+(?<unit> ms ago)? *(?=\t|\n)", "N${unit}"),
            "reassign-partitions" => Regex.Replace(output, @"(?s)(?<=Error: [^\n]*\n).*", ""),
            // The digits after a decimal point stay, as the layout.
            "producer-perf-test" or "consumer-perf-test" => Regex.Replace(
                Regex.Replace(output, @"\d+\.(\d+)", static number => $"N.{number.Groups[1].Length}"),
                @"\d+(?= ms [\dN])|\d{4}-[\d-]+ [\d:]+|(?<=N\.4, )\d+, \d+(?=, N)",
                "N"
            ),
            // ACLs are ordered by the identity hashes of Java's enums, and errors come with a stack trace.
            "acls" => string.Join('\n', Regex.Replace(output, @"(?m)^\tat .*\n|^ (?=\t)", "").Split('\n').Order(StringComparer.Ordinal)),
            // The tools of Kafka 4.3 do not know the APIs and versions that 4.4 added.
            "broker-api-versions" => Regex.Replace(output, @" \[usable: \d+\]|,\n\t\w+\(9[3-9]\)[^,\n]*", ""),
            _ => output,
        };
}
