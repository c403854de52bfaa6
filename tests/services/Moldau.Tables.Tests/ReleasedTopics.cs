using Moldau.Client.Producing;
using static Moldau.Tables.Tests.MemoryTable;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Provides the definitions and records from which releases wrote the tables in the folder <c>Released</c>.</summary>
internal static class ReleasedTopics
{
    public const string ConnectRow =
        "{'schema':{'type':'struct','fields':[{'field':'n','type':'int32'},"
        + "{'field':'price','type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'}}]},'payload':";

    public static string Envelope { get; } =
        Record(
            "{'name':'after','type':['null',"
                + Record(
                    "{'name':'n','type':'int'},{'name':'text','type':'string'},"
                        + "{'name':'born','type':{'type':'int','connect.name':'io.debezium.time.Date'}},"
                        + "{'name':'seen','type':{'type':'long','connect.name':'io.debezium.time.Timestamp'}}",
                    "Value"
                )
                + "]},{'name':'op','type':'string'}",
            "Envelope"
        );

    /// <summary>Returns the definition of a table, and its records in the order of their commits.</summary>
    public static (TableDefinition Table, ProducerRecord[][] Commits) Of(string name, Scene scene) =>
        name switch
        {
            "json" => (
                Json(
                    "{'type':'object','properties':{'n':{'type':'integer'},'coupon':{},'tags':{'type':'array'},'x':{'type':'number'},'a.b':{'type':'string'}}}"
                ),
                [
                    [
                        RecordOf("a", "{'n':1,'coupon':null,'tags':[],'x':0.5}"),
                        RecordOf("b", "{'n':2,'coupon':'SPRING','tags':['gift'],'a.b':'c'}"),
                        RecordOf("c", "{'n':3.5}"),
                    ],
                ]
            ),
            "connect" => (
                Json(
                    "{'type':'object','properties':{'schema':{},'payload':{'type':'object','properties':{'n':{'type':'integer'},'price':{'type':'string'}}}}}"
                ),
                [
                    [RecordOf("a", ConnectRow + "{'n':1,'price':'B88='}}")],
                ]
            ),
            "latest" => (
                Definition with
                {
                    Mode = TableMode.Latest,
                    Partitioning = new(PartitionKind.Value, "g"),
                },
                [
                    [RecordOf("a", "{'n':1,'g':'x'}"), RecordOf("b", "{'n':2,'g':'x'}"), RecordOf("c", "{'n':3,'g':'y'}")],
                    [RecordOf("a", "{'n':4,'g':'y'}"), RecordOf("b", null)],
                ]
            ),
            // Release 61ca94c8 wrote these.
            "dates" => (
                Json("{'inferred':true,'type':'object','properties':{'version':{'type':'string','format':'date'},'id':{'type':'string'}}}"),
                [
                    [RecordOf("a", "{'version':'2024-06-20','id':'a'}"), RecordOf("b", "{'version':'2024-09-30.acacia','id':2}")],
                ]
            ),
            "single" or "routed" or "routed-keys" => (
                Json("{'inferred':true,'type':'object'}") with
                {
                    Mode = TableMode.Debezium,
                    KeyFormat = ColumnFormat.Json,
                    KeySchema = Quote("{'inferred':true,'type':'object'}"),
                },
                [
                    [Shard(name, 0, 0, "a", 10), Truncation("a", 11)],
                    [Shard(name, 1, 1, "a", 12), Shard(name, 2, 1, name == "single" ? "a" : "b", 13)],
                ]
            ),
            _ => Debezium(scene),
        };

    public static ProducerRecord Change(byte[] key, byte[] schema, string after) =>
        new("t", key, (byte[])[.. schema, .. EncodeAvro(Envelope, $"{{'after':{after},'op':'{(after == "null" ? 'd' : 'u')}'}}")]);

    public static ProducerRecord Shard(string name, int id, int partition, string table, int lsn) =>
        RecordOf(
            Quote(name == "routed-keys" ? $"{{'id':{id},'__dbz__physicalTableIdentifier':'prod.public.{table}'}}" : $"{{'id':{id}}}"),
            $"{{'after':{{'n':{lsn}}},'source':{SourceOf(table, lsn)},'op':'u'}}"
        ) with
        {
            Partition = partition,
        };

    public static ProducerRecord Truncation(string table, int lsn) =>
        RecordOf(null, $"{{'source':{SourceOf(table, lsn)},'op':'t'}}") with
        {
            Partition = 0,
        };

    private static string SourceOf(string table, int lsn) =>
        $"{{'name':'prod','ts_ms':1,'db':'shop','schema':'public','table':'{table}','lsn':{lsn}}}";

    private static TableDefinition Json(string schema) => Definition with { ValueSchema = Quote(schema) };

    // The key of the second commit has a wider type, which gave that release a second row for it.
    private static (TableDefinition, ProducerRecord[][]) Debezium(Scene scene)
    {
        byte[] narrow = scene.Registry.Register(Record("{'name':'id','type':'int'}"));
        byte[] wide = scene.Registry.Register(Record("{'name':'id','type':'long'}"));
        byte[] schema = scene.Registry.Register(Envelope);
        return (
            new TableDefinition("t", "t", Folder)
            {
                Mode = TableMode.Debezium,
                KeyFormat = ColumnFormat.Registry,
                CommitInterval = TimeSpan.FromSeconds(1),
            },
            [
                [Row(narrow, 1, 1), Row(narrow, 2, 2), Row(narrow, 3, 3)],
                [Row(narrow, 1, 4), Row(wide, 2, 5)],
            ]
        );

        ProducerRecord Row(byte[] key, int id, int n) =>
            Change([.. key, (byte)(2 * id)], schema, $"{{'Value':{{'n':{n},'text':'t{n}','born':1,'seen':1000}}}}");
    }
}
