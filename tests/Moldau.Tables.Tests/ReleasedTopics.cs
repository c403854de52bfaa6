using Moldau.Client.Producing;
using static Moldau.Tables.Tests.MemoryTable;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Provides the definitions and records from which the first release wrote the tables in the folder <c>Released</c>.</summary>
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
            _ => Debezium(scene),
        };

    public static ProducerRecord Change(byte[] key, byte[] schema, string after) =>
        new("t", key, (byte[])[.. schema, .. EncodeAvro(Envelope, $"{{'after':{after},'op':'{(after == "null" ? 'd' : 'u')}'}}")]);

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
