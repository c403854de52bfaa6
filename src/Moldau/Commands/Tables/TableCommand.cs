using System.CommandLine;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary><c>moldau table</c>.</summary>
internal static class TableCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("table", "Write topics as Apache Iceberg tables, for Spark and other engines.")
                {
                    TableCreateCommand.Create(),
                    TableListCommand.Create(),
                    TableDescribeCommand.Create(),
                    TableChangeCommand.Pause(),
                    TableChangeCommand.Resume(),
                    TableChangeCommand.Delete(),
                    TableWorkerCommand.Create(),
                }
            )
            .WithExamples("moldau start --tables lake", "moldau table create orders --to lake/orders", "moldau table describe orders");

    /// <summary>Sets the action of a command that administers tables, and turns their failures into exit codes.</summary>
    public static Command SetAction(Command command, Func<Session, Task<int>> action) => Session.SetAction(command, async session =>
        {
            try
            {
                return await action(session);
            }
            catch (TableException e) when (e.Failure == TableFailure.Invalid)
            {
                throw new UsageException(e.Message);
            }
            catch (TableException e)
            {
                Terminal.Error(e.Message);
                return ExitCode.Failure;
            }
        });
}
