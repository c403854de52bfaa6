using System.CommandLine;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic</c>.</summary>
internal static class TopicCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("topic", "Create, inspect, change and delete topics.")
                {
                    TopicListCommand.Create(),
                    TopicCreateCommand.Create(),
                    TopicDescribeCommand.Create(),
                    TopicAlterCommand.Create(),
                    TopicTrimCommand.Create(),
                    TopicAcceptGapCommand.Create(),
                    TopicCopyCommand.Create(),
                    TopicDeleteCommand.Create(),
                    TopicRestoreCommand.Create(),
                    TopicElectCommand.Create(),
                    TopicMoveCommand.Create(),
                    TopicMovesCommand.Create(),
                    TopicTopCommand.Create(),
                }
            )
            .WithExamples("moldau topic list", "moldau topic create lines --partitions 6", "moldau topic describe lines");
}
