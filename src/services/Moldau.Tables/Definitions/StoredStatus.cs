using System.Text.Json.Nodes;
using Moldau.DataFiles;

namespace Moldau.Tables.Definitions;

/// <summary>Represents a record of the status topic, for a revision of a table.</summary>
internal sealed record StoredStatus(long Revision, TableStatus Status)
{
    /// <summary>Gets whether a worker that checks no owners has written the record.</summary>
    public bool IsOfFirstRelease { get; private init; }

    /// <exception cref="InvalidDataException">The record is damaged.</exception>
    public static StoredStatus Parse(ReadOnlySpan<byte> value)
    {
        JsonObject json = JsonAccess.ParseObject(value);
        var status = new TableStatus
        {
            State = json.Choice<TableState>("state"),
            Owner = json.FindText("owner"),
            Reported = json.FindTime("reported"),
            Location = json.FindText("location"),
            Rows = json.Number("rows"),
            ErrorRows = json.Number("errorRows"),
            RescuedRows = json.FindNumber("rescuedRows") ?? 0,
            RetriedRows = json.FindNumber("retriedRows") ?? 0,
            LastRetry = json.FindTime("lastRetry"),
            LagRecords = json.Number("lagRecords"),
            Lag = TimeSpan.FromMilliseconds(Math.Clamp(json.Number("lagMs"), 0, 1L << 48)),
            LastCommit = json.FindTime("lastCommit"),
            Problem = json["problem"] is { } problem
                ? new TableProblem(problem.Choice<TableFailure>("cause"), problem.Text("message"), problem.FindTime("since") ?? default)
                : null,
            OwnerUnchecked = json.FindText("ownerUnchecked"),
            AclHolder = json.FindText("aclHolder"),
            DeniedOwner = json.FindText("deniedOwner"),
            Gaps = ParseGaps(json),
            RescuedFields = ParseFields(json),
            GapCount = json.Number("gapCount"),
            Columns = [.. json.Objects("columns").Select(static column => new TableColumn(column.Text("name"), column.Text("type")))],
        };
        return new StoredStatus(json.Number("revision"), status) { IsOfFirstRelease = !json.ContainsKey("aclHolder") };
    }

    // Earlier versions refuse a kind that they do not know, so the kinds with a detail have a list of their own.
    public static TableGap[] ParseGaps(JsonObject json) =>
        [.. json.Objects("gaps").Concat(json.Objects("orderGaps")).Select(ParseGap).OrderBy(static gap => gap.Noticed)];

    public static JsonArray ToJson(IEnumerable<TableGap> gaps, bool hasDetail) =>
        gaps.Where(gap => gap.Detail is not null == hasDetail).Select(ToJson).ToJsonArray();

    public static RescuedField[] ParseFields(JsonObject json) =>
        [.. json.Objects("rescuedFields").Select(static each => new RescuedField(each.Text("path"), each.Number("values")))];

    public static JsonArray ToJson(IEnumerable<RescuedField> fields) =>
        fields.Select(static each => new JsonObject { ["path"] = each.Path, ["values"] = each.Values }).ToJsonArray();

    public byte[] ToBytes() =>
        new JsonObject
        {
            ["revision"] = Revision,
            ["state"] = Status.State.ToString(),
            ["owner"] = Status.Owner,
            ["reported"] = Status.Reported?.ToUnixTimeMilliseconds(),
            ["location"] = Status.Location,
            ["rows"] = Status.Rows,
            ["errorRows"] = Status.ErrorRows,
            ["rescuedRows"] = Status.RescuedRows,
            ["retriedRows"] = Status.RetriedRows,
            ["lastRetry"] = Status.LastRetry?.ToUnixTimeMilliseconds(),
            ["lagRecords"] = Status.LagRecords,
            ["lagMs"] = (long)Status.Lag.TotalMilliseconds,
            ["lastCommit"] = Status.LastCommit?.ToUnixTimeMilliseconds(),
            ["problem"] = Status.Problem is { } problem
                ? new JsonObject
                {
                    ["cause"] = problem.Cause.ToString(),
                    ["message"] = problem.Message,
                    ["since"] = problem.Since.ToUnixTimeMilliseconds(),
                }
                : null,
            ["ownerUnchecked"] = Status.OwnerUnchecked,
            ["aclHolder"] = Status.AclHolder,
            ["deniedOwner"] = Status.DeniedOwner,
            ["gaps"] = ToJson(Status.Gaps, hasDetail: false),
            ["orderGaps"] = ToJson(Status.Gaps, hasDetail: true),
            ["rescuedFields"] = ToJson(Status.RescuedFields),
            ["gapCount"] = Status.GapCount,
            ["columns"] = Status.Columns.Select(static each => new JsonObject { ["name"] = each.Name, ["type"] = each.Type }).ToJsonArray(),
        }.ToUtf8();

    private static TableGap ParseGap(JsonObject gap) =>
        new(
            gap.Choice<GapKind>("kind"),
            (int)gap.Number("partition"),
            gap.Number("from"),
            gap.Number("to"),
            gap.FindTime("noticed") ?? default
        )
        {
            Detail = gap.FindText("detail"),
        };

    private static JsonObject ToJson(TableGap gap) =>
        new()
        {
            ["kind"] = gap.Kind.ToString(),
            ["partition"] = gap.Partition,
            ["from"] = gap.From,
            ["to"] = gap.To,
            ["noticed"] = gap.Noticed.ToUnixTimeMilliseconds(),
            ["detail"] = gap.Detail,
        };
}
