using System.Buffers;
using System.Text.Json.Nodes;
using BenchmarkDotNet.Attributes;
using Moldau.Protocol.Batches;
using Moldau.Registry;
using Moldau.Registry.Store.Checking;
using Moldau.Schemas.Avro;

namespace Moldau.Benchmarks.Batches;

/// <summary>
/// What schema validation adds to the validation of a batch of a megabyte, with Avro records of about 100 bytes and 12 values. A mean of
/// 5 ms is 200 MB/s.
/// </summary>
[MemoryDiagnoser]
public class SchemaCheckBenchmarks
{
    private const int BatchBytes = 1_000_000;

    private const string Schema = """
        {"type":"record","name":"Order","fields":[{"name":"number","type":"long"},{"name":"customer","type":"string"},
         {"name":"paid","type":"boolean"},{"name":"note","type":["null","string"]},
         {"name":"lines","type":{"type":"array","items":{"type":"record","name":"Line","fields":[
           {"name":"sku","type":"string"},{"name":"count","type":"int"},{"name":"price","type":"double"}]}}}]}
        """;

    private const string Order = """
        {"number":4200123456,"customer":"customer-0815@example.com","paid":true,"note":{"string":"leave it at the door"},
         "lines":[{"sku":"A-1000-RED","count":2,"price":19.9},{"sku":"B-20-XL","count":1,"price":5}]}
        """;

    private readonly ProduceValidationOptions options = new();
    private SchemaView view = null!;
    private byte[] payload = [];

    [GlobalSetup]
    public void Setup()
    {
        var registry = new SchemaRegistry(new RegistryOptions());
        var request = new RegistryRequest("POST", "/subjects/orders-value/versions", new JsonObject { ["schema"] = Schema }.ToJsonString());
        foreach (RegistryRecord record in registry.Handle(request).Records)
            registry.Replay(record);
        view = new SchemaView(registry);
        var value = new ArrayBufferWriter<byte>();
        value.Write<byte>([0, 0, 0, 0, 1]);
        AvroEncoder.EncodeJson(AvroSchema.Parse(Schema), Order, value);
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        while (batch.SizeInBytes < BatchBytes)
            batch.Append(SampleBatch.Now, default, value.WrittenSpan.ToArray(), []);
        payload = batch.Build().ToArray();
    }

    [Benchmark(Baseline = true)]
    public int Off() => Validate(options);

    [Benchmark]
    public int Ids() => Validate(With(SchemaDepth.Id));

    [Benchmark]
    public int Content() => Validate(With(SchemaDepth.Content));

    private ProduceValidationOptions With(SchemaDepth depth) =>
        options with
        {
            Check = view.CheckOf("orders", new SchemaValidation(null, SubjectStrategy.Topic, depth), isFinal: true),
        };

    private int Validate(ProduceValidationOptions given)
    {
        ProduceFailure? failure = ProduceValidator.Validate(
            payload,
            given,
            12,
            AppendOrigin.Client,
            SampleBatch.Now,
            out ValidatedBatch batch
        );
        using (batch)
            return (failure ?? batch.Objection) is { } refusal ? throw new InvalidOperationException(refusal.Reason) : batch.RecordCount;
    }
}
