using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group export</c>.</summary>
internal static class GroupExportCommand
{
    private static readonly Argument<string[]> Names = new("GROUP") { Description = "The groups.", Arity = ArgumentArity.OneOrMore };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "export",
                    "Print committed offsets as CSV, for 'moldau group reset --from-file' and 'kafka-consumer-groups.sh --from-file'."
                )
                {
                    Names,
                },
                RunAsync
            )
            .WithExamples("moldau group export readers > offsets.csv", "moldau group reset readers --from-file offsets.csv");

    private static async Task<int> RunAsync(Session session)
    {
        string[] groups = [.. session.Parsed.GetValue(Names)!.Distinct(StringComparer.Ordinal)];
        int code = ExitCode.Success;
        foreach (string group in groups)
        {
            GroupDescription description = await DescribedGroup.FindAsync(session, group);
            IReadOnlyList<CommittedOffset> offsets = await (await GroupPositions.OpenAsync(session, group)).ReadAsync();
            if (offsets.Count == 0 && DescribedGroup.IsMissing(description))
                code = GroupCommand.ReportMissing(group);
            foreach (
                CommittedOffset offset in offsets
                    .Where(static each => each.Offset >= 0)
                    .OrderBy(static each => each.Partition, TopicOrder.Partitions)
            )
                Console.Out.WriteLine(OffsetTable.Line(groups.Length > 1 ? group : null, offset));
        }

        return code;
    }
}
