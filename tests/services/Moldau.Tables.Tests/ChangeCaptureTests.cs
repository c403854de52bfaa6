using System.Text;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests the records of Debezium and Kafka Connect.</summary>
public sealed class ChangeCaptureTests
{
    private const string Unavailable = "'__debezium_unavailable_value'";

    [Fact]
    public Task A_flattened_record_is_a_row_unless_it_is_marked_as_deleted() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Insert(1, "{'n':1}"), Insert(2, "{'n':2}"));
            await scene.WriteAsync(Change(1, "{'n':3}"), Change(2, "{'n':2,'__deleted':'true'}"), Change(3, "{'n':4,'__op':'c'}"));
            await scene.AssertNumbersAsync(3, 4);
        });

    [Theory]
    [InlineData("{'id':1,'after':{'x':2}}")]
    [InlineData("{'id':1,'op':'d','before':{'x':1},'after':{'x':2},'source':{'app':'web'}}")]
    [InlineData("{'id':1,'op':'u','after':{'x':2},'source':{'connector':'mysql'}}")]
    [InlineData("{'id':1,'payload':{'after':{'x':2}}}")]
    [InlineData("{'transaction':1,'op':'u','after':{'x':2}}")]
    public Task A_flattened_row_with_the_names_of_the_envelope_keeps_all_fields(string row) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Change(1, row));
            Assert.Equal([row], await scene.ValuesAsync());
        });

    [Fact]
    public Task A_flattened_row_in_Avro_with_a_record_named_after_keeps_all_fields() =>
        RunAsync(async scene =>
        {
            string schema = MemoryTable.Record(
                $"{{'name':'id','type':'int'}},{{'name':'after','type':{MemoryTable.Record("{'name':'x','type':'int'}", "A")}}}"
            );
            byte[] value = [.. scene.Registry.Register(schema), .. MemoryTable.EncodeAvro(schema, "{'id':1,'after':{'x':2}}")];
            await scene.BeginAsync(TableMode.Debezium, Change(1, "") with { Value = value });
            Assert.Equal(["{'id':1,'after':{'x':2}}"], await scene.ValuesAsync());
        });

    [Theory]
    [InlineData("{'n':1}", "{'after':{'n':2}}")]
    [InlineData("{'n':1}", "{'n':2,'op':'u','after':{'n':3},'source':{'connector':'mysql'}}")]
    [InlineData("{'op':'c','after':{'n':1}}", "{'n':2,'op':'u','after':{'n':3}}")]
    public Task A_record_that_may_have_the_other_form_is_an_error_row(string first, string doubtful) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Change(1, first));
            await scene.Admin.ResumeAsync("t");
            await scene.PassAsync(5);
            TableStatus status = await scene.WriteAsync(Change(2, doubtful), Insert(3, "{'n':4}"), Change(4, "{'n':5,'after':{'n':6}}"));
            Assert.Equal(1, status.ErrorRows);
            await scene.AssertNumbersAsync(1, 4, 5);
        });

    [Fact]
    public Task A_field_that_was_added_to_the_envelope_is_kept() =>
        RunAsync(async scene =>
        {
            const string Event = "{'after':{'n':1},'source':{'connector':'mysql'},'op':'c','region':'eu'}",
                Schema =
                    "{'type':'struct','fields':[{'field':'after','type':'struct','fields':[{'field':'n','type':'int64'}]},{'field':'op','type':'string'},"
                    + "{'field':'source','type':'struct','fields':[{'field':'connector','type':'string'}]},{'field':'region','type':'string'}]}";
            await scene.BeginAsync(TableMode.Debezium, Change(1, Event), Change(2, $"{{'schema':{Schema},'payload':{Event}}}"));
            Assert.Equal(["'{`event/region`:`eu`}'", "null"], await scene.ColumnAsync("_kafka_rescued"));
            Assert.Equal(["null", "'eu'"], await scene.ColumnAsync("_kafka_event_region"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_events_of_MongoDB_are_refused_with_the_remedy(bool isAvro) =>
        RunAsync(async scene =>
        {
            const string Event = "{'after':'{}','source':{'connector':'mongodb'},'op':'c'}";
            string schema = MemoryTable.Record(
                "{'name':'after','type':'string'},{'name':'op','type':'string'},"
                    + $"{{'name':'source','type':{MemoryTable.Record("{'name':'connector','type':'string'}", "S")}}}"
            );
            byte[] avro = [.. scene.Registry.Register(schema), .. MemoryTable.EncodeAvro(schema, Event)];
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync(isAvro ? Change(1, "") with { Value = avro } : Change(1, Event));
            TableException refusal = await Assert.ThrowsAsync<TableException>(() => scene.ProposeAndCreateAsync(TableMode.Debezium));
            Assert.Contains("ExtractNewDocumentState", refusal.Message);
        });

    [Fact]
    public Task Rows_continue_when_the_converter_begins_to_write_schemas() =>
        RunAsync(async scene =>
        {
            // Columns with the names of the converter's own fields.
            await scene.BeginAsync(TableMode.Debezium, Insert(1, "{'n':1,'schema':'s','payload':'p'}"));
            await scene.WriteAsync(Described(1, 2), Described(2, 3));
            await scene.AssertNumbersAsync(2, 3);

            static ProducerRecord Described(int id, int n) =>
                RecordOf(
                    MemoryTable.Quote(
                        $"{{'schema':{{'type':'struct','fields':[{{'field':'id','type':'int32'}}]}},'payload':{{'id':{id}}}}}"
                    ),
                    "{'schema':{'type':'struct','fields':[{'field':'after','type':'struct','fields':[{'field':'n','type':'int32'}]},"
                        + $"{{'field':'op','type':'string'}}]}},'payload':{{'after':{{'n':{n}}},'op':'c'}}}}"
                );
        });

    [Fact]
    public Task A_truncation_deletes_the_earlier_rows_of_all_partitions() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Row(1, lsn: 1), Row(2, lsn: 2), Row(3, lsn: 5));
            await scene.WriteAsync(RecordOf(null, "{'source':{'ts_ms':1,'lsn':4},'op':'t'}") with { Partition = 0 });
            await scene.AssertNumbersAsync(3);
            await scene.WriteAsync(Row(5, lsn: 3), Row(4, lsn: 6));
            await scene.AssertNumbersAsync(3, 4);

            static ProducerRecord Row(int id, int lsn) =>
                Change(id, $"{{'after':{{'n':{id}}},'source':{{'ts_ms':1,'lsn':{lsn}}},'op':'c'}}") with
                {
                    Partition = id % 2,
                };
        });

    [Fact]
    public Task A_snapshot_of_MySQL_without_a_time_is_not_taken_for_older_than_a_truncation() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Read(1, at: 1000));
            await scene.WriteAsync(RecordOf(null, "{'source':{'ts_ms':2000},'op':'t','ts_ms':2001}") with { Partition = 0 });
            await scene.WriteAsync(Read(2, at: 3000));
            await scene.AssertNumbersAsync(2);

            static ProducerRecord Read(int id, int at) =>
                Change(id, $"{{'after':{{'n':{id}}},'source':{{'ts_ms':0,'snapshot':'true'}},'op':'r','ts_ms':{at}}}") with
                {
                    Partition = 1,
                };
        });

    [Theory]
    [InlineData(
        true,
        "t: long, wide: string, t_time: long, wide_decimal: string",
        "{'t':5,'wide':'B88='}",
        "{'t_time':5000,'wide_decimal':'19.99'}"
    )]
    [InlineData(
        false,
        "t: long, wide: string, t_long: long, wide_string: string",
        "{'t':5000,'wide':'19.99'}",
        "{'t_long':5,'wide_string':'B88='}"
    )]
    public Task A_column_has_one_encoding_when_schemas_are_switched(bool isSwitchedOn, string columns, string first, string second) =>
        RunAsync(async scene =>
        {
            const string Plain = "{'t':5,'wide':'B88='}",
                Described =
                    "{'schema':{'type':'struct','fields':[{'field':'t','type':'int32','name':'io.debezium.time.Time'},{'field':'wide','type':'bytes',"
                    + "'name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2','connect.decimal.precision':'50'}}]},'payload':"
                    + Plain
                    + "}";
            await scene.BeginAsync(isSwitchedOn ? Plain : Described);
            await scene.WriteAsync(isSwitchedOn ? Described : Plain);
            await scene.Admin.ResumeAsync("t");
            await scene.WriteAsync(isSwitchedOn ? Plain : Described);
            Assert.Equal(columns, await scene.ColumnsAsync());
            Assert.Equal([first, second, first], await scene.ValuesAsync());
        });

    [Fact]
    public Task A_column_that_changes_from_bytes_to_text_gets_a_second_column() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Described(1, "bytes"));
            await scene.WriteAsync(Described(2, "string"));
            Assert.Equal("c: binary, c_string: string", await scene.ColumnsAsync());
            Assert.Equal(["{'c':'07CF'}", "{'c_string':'B88='}"], await scene.ValuesAsync());

            static ProducerRecord Described(int id, string type) =>
                Change(
                    id,
                    $"{{'schema':{{'type':'struct','fields':[{{'field':'after','type':'struct','fields':[{{'field':'c','type':'{type}'}}]}},"
                        + "{'field':'op','type':'string'}]},'payload':{'after':{'c':'B88='},'op':'c'}}"
                );
        });

    [Fact]
    public Task An_unchanged_TOAST_column_keeps_its_value() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Insert(1, "{'n':1,'body':'stored'}"));
            await scene.WriteAsync(
                Insert(1, $"{{'n':2,'body':{Unavailable}}}"),
                Insert(2, "{'n':3,'body':'new'}"),
                Insert(2, $"{{'n':4,'body':{Unavailable}}}")
            );
            Assert.Equal(["{'n':2,'body':'stored'}", "{'n':4,'body':'new'}"], await scene.ValuesAsync());
        });

    [Theory]
    [InlineData("'added':1")]
    [InlineData("'day':'never'")]
    public Task An_unchanged_TOAST_column_follows_a_changed_key_across_a_commit(string field) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Insert(1, "{'body':'old','day':'2026-01-05'}"));
            await scene.WriteAsync(
                Insert(1, "{'body':'new'}"),
                Change(1, "{'op':'d'}") with
                {
                    Headers = Header("__debezium.newkey", 2),
                },
                Insert(2, $"{{'body':{Unavailable},{field}}}") with
                {
                    Headers = Header("__debezium.oldkey", 1),
                }
            );
            Assert.Equal(["'new'"], await scene.ColumnAsync("body"));
            Assert.Equal(["null"], await scene.ColumnAsync("_kafka_source_position"));

            static RecordHeader[] Header(string name, int id) => [new(name, Encoding.UTF8.GetBytes($"{{\"id\":{id}}}"))];
        });

    [Fact]
    public Task An_unchanged_TOAST_column_does_not_take_the_value_before_an_error_row() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Insert(1, "{'n':1,'body':'old'}"));
            TableStatus status = await scene.WriteAsync(
                Change(1, "{'after':{'n':2,'body':'new"),
                Insert(1, $"{{'n':3,'body':{Unavailable}}}")
            );
            Assert.Equal(2, status.ErrorRows);
            Assert.Equal(2, (await scene.RetryAsync()).ErrorRows);
            Assert.Equal(["{'n':1,'body':'old'}"], await scene.ValuesAsync());
        });

    [Theory]
    [InlineData(TableMode.Latest)]
    [InlineData(TableMode.Debezium)]
    public Task A_key_that_widens_from_int_to_long_stays_the_same_key(TableMode mode) =>
        RunAsync(async scene =>
        {
            byte[] narrow = scene.Registry.Register(MemoryTable.Record("{'name':'id','type':'int'}"));
            byte[] wide = scene.Registry.Register(MemoryTable.Record("{'name':'id','type':'long'}"));
            await scene.BeginAsync(mode, Row(narrow, 1, "{'n':1}"), Row(narrow, 2, "{'n':2}"));
            await scene.WriteAsync(Row(wide, 1, "{'n':3}"), Row(wide, 2, null));
            await scene.AssertNumbersAsync(3);

            static ProducerRecord Row(byte[] schema, int id, string? value) =>
                RecordOf(null, value) with
                {
                    Key = (byte[])[.. schema, (byte)(2 * id)],
                };
        });

    [Fact]
    public Task The_schema_in_the_JSON_of_Connect_gives_the_types_of_columns() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(
                "{'schema':{'type':'struct','fields':["
                    + "{'field':'price','type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'}},"
                    + "{'field':'born','type':'int32','name':'io.debezium.time.Date'},"
                    + "{'field':'seen','type':'int64','name':'io.debezium.time.Timestamp'},"
                    + "{'field':'at','type':'string','name':'io.debezium.time.ZonedTimestamp'},"
                    + "{'field':'rate','type':'struct','name':'io.debezium.data.VariableScaleDecimal'}]},"
                    + "'payload':{'price':'B88=','born':2,'seen':3,'at':'1970-01-01T00:00:04Z','rate':{'scale':3,'value':'B88='}}}"
            );
            Assert.Equal("price: decimal(38, 2), born: date, seen: timestamp, at: timestamptz, rate: string", await scene.ColumnsAsync());
            Assert.Equal(["{'price':'19.99','born':2,'seen':3000,'at':4000000,'rate':'1.999'}"], await scene.ValuesAsync());
        });

    private static ProducerRecord Change(int id, string value) => RecordOf($"{{\"id\":{id}}}", value);

    private static ProducerRecord Insert(int id, string row) => Change(id, $"{{'before':null,'after':{row},'op':'c'}}");
}
