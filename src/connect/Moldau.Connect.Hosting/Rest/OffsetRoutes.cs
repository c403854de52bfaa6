using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Running;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Sinks;
using Moldau.Connect.Sources;
using Moldau.Protocol;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Reads, alters and resets the offsets of connectors (KIP-875). The owner changes them, because it can keep the tasks from starting.</summary>
internal sealed class OffsetRoutes(Herder herder, ConnectorViews views, Forwarding forwarding)
{
    private static readonly TimeSpan StopPause = TimeSpan.FromMilliseconds(50);

    private Worker Worker => herder.Worker;

    public async Task<RestReply> GetAsync(string name, RestCall call)
    {
        ConnectorSettings settings = Worker.Resolve((await views.FindAsync(name, call)).Config!);
        IEnumerable<(JsonNode? Partition, JsonNode? Offset)> offsets = await (
            settings.IsSource ? OfSourceAsync(name, settings, call.Cancellation) : OfSinkAsync(name, settings, call.Cancellation)
        );
        return RestReply.Of(
            new JsonObject
            {
                ["offsets"] = JsonText.ArrayOf(
                    offsets.Select(static each => new JsonObject { ["partition"] = each.Partition, ["offset"] = each.Offset })
                ),
            }
        );
    }

    /// <summary>Alters offsets, or without a request removes all.</summary>
    public async Task<RestReply> ChangeAsync(string name, OffsetRequest? request, RestCall call)
    {
        await RequireStoppedAsync(name, call);
        if (await forwarding.ToOwnerAsync(new JobId(name), call) is { } forwarded)
            return forwarded;
        bool isChecked = false;
        if (!await herder.TryChangeOffsetsAsync(name, async () => isChecked = await ChangeAsOwnerAsync(name, request, call)))
            throw new PageException(409, $"Another request is changing the offsets of {name}. Try again.");
        string verb = request is null ? "reset" : "altered";
        return RestReply.Of(
            new JsonObject
            {
                ["message"] = isChecked
                    ? $"The offsets for this connector have been {verb} successfully"
                    : $"The Connect framework-managed offsets for this connector have been {verb} successfully. However, if this connector manages offsets externally, they will need to be manually {verb} in the system that the connector uses.",
            }
        );
    }

    private static void Check(ErrorCode error, string what, string group)
    {
        if (
            error
            is ErrorCode.NonEmptyGroup
                or ErrorCode.UnknownMemberId
                or ErrorCode.GroupSubscribedToTopic
                or ErrorCode.RebalanceInProgress
        )
            throw new PageException(
                500,
                $"The group '{group}' still has members: a zombie sink task, or another consumer. Try again when they are gone."
            );
        if (error is not (ErrorCode.None or ErrorCode.GroupIdNotFound))
            throw new KafkaException(error, $"the offsets of {what} cannot be changed in the group '{group}': {error.KafkaName()}");
    }

    private static async Task<IEnumerable<CommittedOffset>> CommittedAsync(
        KafkaClient client,
        string group,
        CancellationToken cancellation
    ) => (await client.Admin.Groups.OffsetsAsync(group, cancellation: cancellation)).Where(static each => each.Offset >= 0);

    private async Task<ConnectorEntry> RequireStoppedAsync(string name, RestCall call) =>
        ConnectorViews.Require(await Worker.Configs.ReadAsync(call.Cancellation), name) is { Target: TargetState.Stopped } entry
            ? entry
            : throw new PageException(
                400,
                $"Connectors must be in the STOPPED state before their offsets can be modified: PUT /connectors/{name}/stop"
            );

    private async Task<bool> ChangeAsOwnerAsync(string name, OffsetRequest? request, RestCall call)
    {
        ConnectorEntry entry = await RequireStoppedAsync(name, call);
        // The tasks have ended and are fenced by then.
        while (herder.Runners.GetValueOrDefault(new JobId(name)) is not { Stopped: null, Status.State: JobState.Stopped })
        {
            await Worker.Scheduler.Delay(StopPause, call.Cancellation);
            entry = await RequireStoppedAsync(name, call);
            if (herder.Assignment?.Own.Jobs.Contains(new JobId(name)) != true)
                throw new PageException(409, $"The connector {name} has moved to another worker. Try again.");
        }

        ConnectorSettings settings = Worker.Resolve(entry.Config!);
        JobContext context = new(Worker, new JobId(name)) { Secrets = settings.Secrets };
        try
        {
            await using Connector connector = settings.CreateConnector();
            return await (
                connector is SourceConnector source
                    ? ChangeSourceAsync(source, settings, context, request, call.Cancellation)
                    : ChangeSinkAsync((SinkConnector)connector, settings, context, request, call.Cancellation)
            );
        }
        catch (Exception e) when (e is not (PageException or OperationCanceledException))
        {
            throw new PageException(e is ConnectException and not RetriableException ? 400 : 500, context.Describe(e));
        }
    }

    private async Task<IEnumerable<(JsonNode?, JsonNode?)>> OfSourceAsync(
        string name,
        ConnectorSettings settings,
        CancellationToken cancellation
    )
    {
        await using var offsets = new SourceOffsets(Worker, name, settings);
        await offsets.StartAsync(cancellation);
        return (await offsets.ReadAsync(cancellation))
            .OrderBy(static each => each.Key.Partition, StringComparer.Ordinal)
            .Select(static each => (JsonNode.Parse(each.Key.Partition), JsonNode.Parse(each.Value.GetRawText())));
    }

    private async Task<IEnumerable<(JsonNode?, JsonNode?)>> OfSinkAsync(
        string name,
        ConnectorSettings settings,
        CancellationToken cancellation
    )
    {
        await using KafkaClient client = Connect(name, settings);
        return (await CommittedAsync(client, settings.Clients.ConsumerOptions(name).GroupId!, cancellation))
            .OrderBy(static each => each.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(static each => each.Partition.Partition)
            .Select(
                static (JsonNode?, JsonNode?) (each) =>
                    (
                        new JsonObject { ["kafka_topic"] = each.Partition.Topic, ["kafka_partition"] = each.Partition.Partition },
                        new JsonObject { ["kafka_offset"] = each.Offset }
                    )
            );
    }

    private async Task<bool> ChangeSourceAsync(
        SourceConnector connector,
        ConnectorSettings settings,
        JobContext context,
        OffsetRequest? request,
        CancellationToken cancellation
    )
    {
        await using var offsets = new SourceOffsets(Worker, context.ConnectorName, settings);
        await offsets.StartAsync(cancellation);
        // Also for an alteration, which writes the spelling of a key that is stored.
        Dictionary<OffsetKey, JsonElement> stored = await offsets.ReadAsync(cancellation);
        SourcePosition[] positions = request?.ForSource()
            ??
            [
                .. from key in stored.Keys
                where key.Partition != "null"
                select new SourcePosition(OffsetJson.Read(JsonElement.Parse(key.Partition)), null),
            ];
        bool isChecked = await connector.AlterOffsetsAsync(settings.PluginValues, context, positions, cancellation);
        await offsets.WriteAsync(
            request is null ? [.. stored.Keys.Select(static key => (key, (byte[]?)null))] : offsets.ChangesOf(positions),
            cancellation
        );
        return isChecked;
    }

    private async Task<bool> ChangeSinkAsync(
        SinkConnector connector,
        ConnectorSettings settings,
        JobContext context,
        OffsetRequest? request,
        CancellationToken cancellation
    )
    {
        await using KafkaClient client = Connect(context.ConnectorName, settings);
        string group = settings.Clients.ConsumerOptions(context.ConnectorName).GroupId!;
        Dictionary<TopicPartition, long?> offsets = request?.ForSink()
            ?? (await CommittedAsync(client, group, cancellation)).ToDictionary(static each => each.Partition, static _ => (long?)null);
        bool isChecked = await connector.AlterOffsetsAsync(settings.PluginValues, context, offsets, cancellation);
        if (request is null)
            Check((await client.Admin.Groups.DeleteAsync(group, cancellation)).Error, "all partitions", group);
        else
            await AlterGroupAsync(client, group, offsets, cancellation);
        return isChecked;
    }

    private static async Task AlterGroupAsync(
        KafkaClient client,
        string group,
        Dictionary<TopicPartition, long?> offsets,
        CancellationToken cancellation
    )
    {
        CommittedOffset[] altered =
        [
            .. from each in offsets where each.Value is not null select new CommittedOffset(each.Key, each.Value!.Value),
        ];
        TopicPartition[] removed = [.. from each in offsets where each.Value is null select each.Key];
        try
        {
            if (altered.Length > 0)
                CheckAll(await client.Admin.Groups.AlterOffsetsAsync(group, altered, cancellation));
            if (removed.Length > 0)
                CheckAll(await client.Admin.Groups.DeleteOffsetsAsync(group, removed, cancellation));
        }
        catch (KafkaException e) when (e.Code is ErrorCode.GroupIdNotFound or ErrorCode.NonEmptyGroup or ErrorCode.UnknownMemberId)
        {
            Check(e.Code, "the partitions", group);
        }

        void CheckAll(IEnumerable<CommittedOffset> results)
        {
            foreach (CommittedOffset result in results)
                Check(result.Error, $"{result.Partition}", group);
        }
    }

    private KafkaClient Connect(string name, ConnectorSettings settings) =>
        Worker.Connect(settings.Clients.Client(ClientSettings.Admin, $"connector-adminclient-{name}"));
}
