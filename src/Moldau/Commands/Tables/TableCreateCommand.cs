using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.DataFiles;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Operations.Tables;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Registries;
using Moldau.Security;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary><c>moldau table create</c>.</summary>
internal static class TableCreateCommand
{
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(250);

    // The worker of a node that has just started needs a moment to join its group.
    private static readonly TimeSpan JoinTime = TimeSpan.FromSeconds(5);

    private static readonly Option<double> Wait = new("--wait")
    {
        Description = "How long to wait for a worker to begin with the table, in seconds. 0 only defines it.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 30,
    };

    public static Command Create()
    {
        Command command = TableArguments.AddTo(new Command("create", "Make each committed record of a topic a row of an Iceberg table."));
        command.Add(TableArguments.TakeOver);
        command.Add(Wait);
        command.Add(DryRun.Option);
        return TableCommand
            .SetAction(command, RunAsync)
            .WithExamples(
                "moldau table create orders --to lake/orders",
                "moldau table create orders --to s3://bucket/lake/orders --partition-by 'day(ordered_at)'",
                "moldau table create orders --to hdfs://namenode/lake/orders --dry-run",
                "moldau table create customers --to catalog://lake/shop/customers --mode latest"
            );
    }

    private static async Task<int> RunAsync(Session session)
    {
        TimeSpan wait = TimeArgument.Period(Wait.Name, session.Parsed.GetValue(Wait), TimeSpan.FromSeconds(1), "seconds");
        (TableDefinition given, bool hasKeyFormat, bool hasValueFormat) = TableArguments.Read(session.Parsed);
        (TableProposal proposal, string? doubt) = await ProposeAsync(session, given, hasKeyFormat, hasValueFormat);
        if (!session.Json)
            Show(proposal, given);
        if (doubt is not null)
            Terminal.Warning(doubt);
        TableAdmin admin = TableCommand.AdminOf(session);
        if (DryRun.IsRequested(session))
        {
            JsonObject json = TableOutput.ToJson(proposal.Definition, proposal.Columns);
            json["sampled"] = proposal.Sampled;
            return Conclude(session, json, $"would create {given.Name}", await FindConflictAsync(session, admin, proposal.Definition));
        }

        TableDescription table = await admin.CreateAsync(
            proposal.Definition,
            session.Parsed.GetValue(TableArguments.TakeOver),
            session.Cancellation
        );
        string? objection = null;
        if (wait > TimeSpan.Zero)
            (table, objection) = await AwaitWorkerAsync(session, admin, given.Name, wait);
        return Conclude(session, TableOutput.ToJson(table), $"created {given.Name}", objection);
    }

    // Also returns why the columns may not be those that the user expects, or null.
    private static async Task<(TableProposal, string?)> ProposeAsync(Session session, TableDefinition given, bool keepKey, bool keepValue)
    {
        using var topic = new SchemaTopicReader(session);
        using var registry = new SchemaRegistryClient(RegistryProperties.Find(session.Properties) ?? topic.Options);
        try
        {
            var admin = new TableAdmin(session.Client, registry);
            TableProposal proposal = await admin.ProposeAsync(given, keepKey, keepValue, session.Cancellation);
            return (proposal, FindDoubt(proposal, keepValue));
        }
        catch (KafkaException e)
            when (e is SchemaRegistryException or { Code: ErrorCode.UnknownTopicOrPartition } || AccessErrors.IsRefusal(e.Code))
        {
            // Only the worker needs the schemas. If it is the topic that was refused, this fails too.
            TableProposal proposal = await new TableAdmin(session.Client).ProposeAsync(given, keepKey, keepValue, session.Cancellation);
            return (proposal, $"the columns of the registry's schemas are not shown: {e.Message}");
        }
    }

    // No failure of the command, so that --json still has the proposal for a table that exists.
    private static async Task<string?> FindConflictAsync(Session session, TableAdmin admin, TableDefinition table)
    {
        try
        {
            await admin.CheckAsync(table, session.Cancellation);
            return null;
        }
        catch (TableException e)
        {
            return e.Message;
        }
    }

    // The usual mistakes with formats all end in a table without the fields of the values.
    private static string? FindDoubt(TableProposal proposal, bool hasValueFormat)
    {
        string[] columns =
        [
            .. proposal
                .Columns.Select(static column => column.Name)
                .Where(static name => !name.StartsWith("_kafka_", StringComparison.Ordinal)),
        ];
        return (proposal.Definition.ValueFormat, columns) switch
        {
            (ColumnFormat.Text or ColumnFormat.Bytes, _) when !hasValueFormat =>
                "fewer than nine in ten of the latest values are JSON objects or have a schema's id, so that each value is one column. "
                    + "For a column of each field, give --value-format json or registry",
            (ColumnFormat.Json, ["value"])
                when TableOutput.SchemaOf(proposal.Definition.ValueSchema) is JsonObject schema
                    && !schema.Any(static each => each.Key is "type" or "properties" or "$ref") =>
                "the file of --value-schema has no type and no properties, so that each value is one column. Is it a record, and no JSON Schema?",
            (ColumnFormat.Registry, []) when proposal.Sampled > 0 =>
                "the latest values have no schema in this registry. Records whose schema the worker does not find become error rows",
            _ => null,
        };
    }

    private static void Show(TableProposal proposal, TableDefinition given)
    {
        TableDefinition table = proposal.Definition;
        TableOutput.Write(TableFacts.Of(table));
        ShowSchema("key", given.KeySchema is null ? table.KeySchema : null, proposal.Sampled);
        ShowSchema("value", given.ValueSchema is null ? table.ValueSchema : null, proposal.Sampled);
        TableOutput.WriteColumns(proposal.Columns);
        Console.Out.WriteLine();
    }

    private static void ShowSchema(string part, string? proposed, int sampled)
    {
        if (TableOutput.SchemaOf(proposed) is not { } schema || schema["properties"] is JsonObject { Count: 0 })
            return;
        Console.Out.WriteLine();
        Console.Out.WriteLine(
            $"The schema of {part}s, proposed from {Numbers.Of(sampled, "record")} (--{part}-schema FILE gives another):"
        );
        JsonText.Write(schema);
    }

    private static int Conclude(Session session, JsonObject json, string success, string? objection)
    {
        if (session.Json)
            JsonText.Write(json);
        else if (objection is null)
            Console.Out.WriteLine(success);
        if (objection is null)
            return ExitCode.Success;
        Terminal.Error(objection);
        return ExitCode.Failure;
    }

    // Only workers know which places are allowed. Returns why the table is not written, or null.
    private static async Task<(TableDescription, string?)> AwaitWorkerAsync(Session session, TableAdmin admin, string name, TimeSpan wait)
    {
        long begun = session.Time.GetTimestamp();
        while (true)
        {
            await Task.Delay(LookPause, session.Time, session.Cancellation);
            TableDescription table = await admin.DescribeAsync(name, session.Cancellation);
            if (table.Status.State != TableState.Pending)
                return (
                    table,
                    table.Status is { State: TableState.Failing or TableState.Paused, Problem: { } problem }
                        ? await RefuseAsync(session, admin, table.Definition, problem)
                        : null
                );
            TimeSpan waited = session.Time.GetElapsedTime(begun);
            if ((waited >= JoinTime || waited >= wait) && await TableWorkerGroup.CountAsync(session) == 0)
                return (
                    table,
                    $"the table '{name}' is defined, but no worker runs. {TableWorkerGroup.HowToStart} It then begins with the table."
                );
            if (waited >= wait)
                return (
                    table,
                    $"the table '{name}' is defined, but no worker has begun with it within {wait.TotalSeconds:0.#} s. Its object store may not answer: see 'moldau table describe {name}' and the logs of the workers."
                );
        }
    }

    private static async Task<string> RefuseAsync(Session session, TableAdmin admin, TableDefinition table, TableProblem problem)
    {
        (string name, _, string destination) = table;
        string message = problem.Message.TrimEnd('.');
        if (problem.Cause == TableFailure.Access)
            return $"the table '{name}' is defined, but paused: {message}.";
        if (problem.Cause is not (TableFailure.NotAllowed or TableFailure.Invalid or TableFailure.Table))
            return $"the table '{name}' is defined, but cannot be written: {message}. The worker keeps trying; 'moldau table delete {name}' ends that.";
        // Waiting does not help here, and the name must be free for the corrected command.
        await admin.DeleteAsync(name, session.Cancellation);
        string remedy =
            problem.Cause != TableFailure.NotAllowed ? ""
            : destination.StartsWith("catalog://", StringComparison.Ordinal)
                ? " Workers allow catalogs with the keys moldau.tables.catalog.NAME.*, and their folders with --tables LOCATION."
            : " Choose a folder under a warehouse location, or start the workers with --tables LOCATION for this one.";
        return $"the table '{name}' was not created: {message}.{remedy}";
    }
}
