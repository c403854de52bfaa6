using System.Text.Json;
using Moldau.Connect.Hosting.Running;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Sources;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Answers <c>POST /connectors/NAME/snapshot</c>, which asks the first task of a source to read tables again.</summary>
internal sealed class SnapshotRoute(Herder herder, ConnectorViews views, Forwarding forwarding)
{
    public async Task<RestReply> RequestAsync(string name, RestCall call)
    {
        SnapshotRequest request = Read(call.Json());
        ConnectorEntry entry = await views.FindAsync(name, call);
        if (herder.Worker.PluginOf(entry)?.Kind != PluginKind.Source)
            throw new PageException(400, $"Connector {name} is no source, so it takes no snapshots.");
        if (entry.Target != TargetState.Started)
            throw new PageException(400, $"Connector {name} is {entry.Target.ToString().ToLowerInvariant()}. Resume it first.");
        JobId job = new(name, 0);
        if (entry.Jobs.Contains(job) && await forwarding.ToOwnerAsync(job, call) is { } forwarded)
            return forwarded;
        JobRunner? runner = herder.Runners.GetValueOrDefault(job);
        if (runner?.Status is { State: JobState.Failed or JobState.Restarting, Trace: { } cause })
            throw new PageException(400, $"The task of connector {name} does not run. {cause}");
        if (runner is not { Status.State: JobState.Running, Stopped: null })
            throw new PageException(409, $"The task of connector {name} has not started yet. Try again.");
        await runner.Snapshots.SendAsync(request, call.Cancellation);
        return RestReply.Empty(202);
    }

    private static SnapshotRequest Read(JsonElement body)
    {
        JsonElement[] tables = body.Field("tables") is { ValueKind: JsonValueKind.Array } list ? [.. list.EnumerateArray()] : [];
        JsonValueKind accepts = body.Field("accept_gap")?.ValueKind ?? JsonValueKind.False;
        bool hasNames = tables.Length > 0 && Array.TrueForAll(tables, static table => table.ValueKind == JsonValueKind.String);
        if (!hasNames || accepts is not (JsonValueKind.True or JsonValueKind.False))
            throw new PageException(400, """The body must be {"tables": ["SCHEMA.TABLE", …]}, and may have "accept_gap": true.""");
        return new([.. tables.Select(static table => table.GetString()!)]) { AcceptsGap = accepts == JsonValueKind.True };
    }
}
