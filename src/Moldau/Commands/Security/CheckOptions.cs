using System.CommandLine;
using System.Globalization;
using Moldau.Commands.Storage;
using Moldau.Operations;

namespace Moldau.Commands.Security;

/// <summary>The arguments of the commands that check a running cluster against its directory.</summary>
internal static class CheckOptions
{
    private const string All = "all";

    private static readonly Argument<string> Folder = new("DIR") { Description = "The directory that 'moldau security init' has created." };
    private static readonly Option<string[]> Skip = new("--skip")
    {
        Description = $"Do not check this node, which is stopped or out of reach; '{All}' checks none. Repeatable.",
        HelpName = "N",
    };
    private static readonly Option<double> Timeout = new("--timeout")
    {
        Description = "How long to wait for the nodes, which read their files every 10 seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 15,
    };

    public static Option<bool> Json { get; } = new("--json") { Description = "Write JSON." };

    /// <summary>Adds the arguments to a command.</summary>
    public static Command AddTo(Command command)
    {
        command.Add(Folder);
        command.Add(Skip);
        command.Add(Timeout);
        command.Add(Json);
        return command;
    }

    /// <summary>Returns the full path of the directory.</summary>
    public static string PathOf(ParseResult parsed) => Path.GetFullPath(parsed.GetValue(Folder)!);

    /// <summary>Checks the running nodes.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="folder">The directory.</param>
    /// <param name="trusted">See <see cref="ClusterCheck.Trusted"/>.</param>
    /// <param name="comparesCertificates">See <see cref="ClusterCheck.ComparesCertificates"/>.</param>
    /// <exception cref="UsageException">An option is invalid.</exception>
    public static Task<IReadOnlyList<CheckedNode>> RunAsync(
        ParseResult parsed,
        ClusterFolder folder,
        CertificateIssuer? trusted,
        bool comparesCertificates
    )
    {
        string[] skipped = [.. parsed.GetValue(Skip)!.SelectMany(static each => each.Split(',', StringSplitOptions.TrimEntries))];
        HashSet<int> ids = [.. skipped.Where(static each => each != All).Select(IdOf)];
        var check = new ClusterCheck(folder, id => skipped.Contains(All) || ids.Contains(id), OfflineNode.Scheduler)
        {
            Trusted = trusted,
            ComparesCertificates = comparesCertificates,
        };
        return check.RunAsync(TimeArgument.Wait(Timeout.Name, parsed.GetValue(Timeout)));
    }

    private static int IdOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
            ? id
            : throw new UsageException($"--skip {text}: expected the id of a node, or '{All}'");
}
