using System.CommandLine;
using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster set-feature</c>.</summary>
internal static class ClusterSetFeatureCommand
{
    private static readonly Argument<string[]> Levels = new("FEATURE=LEVEL")
    {
        Description = "The feature and its new level. Level 0 disables a feature.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<bool> Downgrade = new("--downgrade") { Description = "Allow a lower level if no metadata is lost." };
    private static readonly Option<bool> Unsafe = new("--unsafe") { Description = "Allow a lower level even if metadata is lost." };
    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Let the controller check the levels, without changing them.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("set-feature", "Change feature levels of the cluster, all or none.") { Levels, Downgrade, Unsafe, DryRun },
                RunAsync
            )
            .WithExamples("moldau cluster set-feature share.version=2", "moldau cluster set-feature group.version=0 --downgrade --dry-run");

    private static async Task<int> RunAsync(Session session)
    {
        FeatureMove move =
            session.Parsed.GetValue(Unsafe) ? FeatureMove.UnsafeDowngrade
            : session.Parsed.GetValue(Downgrade) ? FeatureMove.SafeDowngrade
            : FeatureMove.Upgrade;
        bool dryRun = session.Parsed.GetValue(DryRun);
        List<FeatureUpdate> updates =
        [
            .. KeyValueParser.ParseAll("set-feature", session.Parsed.GetValue(Levels)!).Select(pair => Read(pair, move)),
        ];
        await session.Admin.Features.UpdateAsync(updates, dryRun, session.Cancellation);
        return ResultReport.Succeeded(session.Json, dryRun ? "could set" : "set", updates.Select(static update => update.Name));
    }

    private static FeatureUpdate Read(KeyValuePair<string, string> pair, FeatureMove move) =>
        short.TryParse(pair.Value, NumberStyles.None, CultureInfo.InvariantCulture, out short level)
            ? new FeatureUpdate(pair.Key, level, move)
            : throw new UsageException($"{pair.Key}={pair.Value}: expected a level of 0 or more");
}
