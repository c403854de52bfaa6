using System.Buffers;
using System.Collections;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Serialization;

/// <summary>Tests that JSON keeps a value, refuses to write it, or warns, with generated metadata and with reflection.</summary>
public abstract partial class JsonLossTests(IJsonTypeInfoResolver resolver) : IDisposable
{
    private readonly JsonSerializerOptions options = resolver is JsonSerializerContext context
        ? context.Options
        : new() { TypeInfoResolver = resolver };
    private readonly LogCollector log = new();

    [Fact]
    public void A_value_that_is_declared_as_an_interface_without_members_is_refused() =>
        Refused<IEvent>(new Paid(1999), "which is {}", "[JsonDerivedType(typeof(Paid)");

    [Fact]
    public void A_value_with_more_members_than_its_declared_type_is_refused_at_any_depth()
    {
        var card = new Card(5, "4111");
        Refused<Payment>(card, "without Number");
        Refused<IAmount>(card, "without Number");
        Refused(new Cart { Payment = card }, "without Number");
        Refused(new Cart { Earlier = [new Payment(1), card] }, "without Number");
        Refused(new Cart { ByName = new() { ["a"] = card } }, "without Number");
        Refused(new Cart { Unique = [card] }, "without Number");
        Refused(new Cart { Slot = new Slot(card) }, "without Number");
        Refused(new Cart { Anything = new Cart { Payment = card } }, "without Number");
        Refused<Shape>(new Circle(card), "without Number");
    }

    [Fact]
    public void A_union_is_checked_by_its_case()
    {
        Same<Tender>("cash");
        Same<Tender>(new Payment(5));
        Same(default(Tender));
        Assert.Equal(new Payment(5), Read<Tender>("""{"Cents":5}""").Value);
        Assert.Empty(log.Lines);
        Refused<Tender>(new Card(5, "4111"), "without Number");
        Refused(new Cart { Anything = new Tender(new Card(5, "4111")) }, "without Number");
    }

    [Fact]
    public void Public_fields_and_properties_of_collections_are_refused()
    {
        Refused(new Mixed { Count = 3 }, "the field", "Count");
        Refused(new Page { Total = 3 }, "without its property Total");
    }

    [Fact]
    public void A_value_whose_content_is_not_public_is_refused()
    {
        Refused(new Secretive { Cents = 1999 }, "Secretive without its content");
        Refused(new Huge(BigInteger.One), "BigInteger without its content");
        Same(new Huge(null));
        Same(new Ping());
    }

    [Fact]
    public void A_stack_is_read_with_a_warning()
    {
        Assert.Equal([2, 1], Read<Stack<int>>("[1,2]"));
        Assert.Contains("reverse order", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Values_that_lose_nothing_keep_their_bytes()
    {
        Same<Payment>(new Cash(5));
        Same<IAmount>(new Payment(5));
        Same<Shape>(new Circle(new Payment(5)));
        Same(
            new Cart
            {
                Payment = new Cash(1),
                Earlier = [new Payment(2)],
                Anything = new Card(3, "4111"),
            }
        );
        Same(new Account().Book(1999));
    }

    [Fact]
    public void An_iterator_is_enumerated_once_and_a_cycle_is_the_error_of_the_serializer()
    {
        var queue = new Queue<Payment>([new Payment(7)]);
        Assert.Equal("""[{"Cents":7}]""", Write(Drain()));
        var cart = new Cart();
        cart.Anything = cart;
        Assert.ThrowsAny<JsonException>(() => Write(cart));

        IEnumerable<Payment> Drain()
        {
            while (queue.TryDequeue(out Payment? next))
                yield return next;
        }
    }

    [Fact]
    public void A_sequence_that_is_no_collection_is_left_to_the_serializer() =>
        Assert.Equal("""[{"Cents":7}]""", Write<IEnumerable<Payment>>(new Cursor(new Queue<Payment>([new Payment(7)]))));

    [Fact]
    public void Members_that_are_not_written_are_not_checked()
    {
        Same(new Receipt { Draft = new Card(5, "4111") });
        Refused(new Receipt { Payments = [new Card(5, "4111")] }, "without Number");
        var sparse = new JsonSerializerOptions(options) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };
        var buffer = new ArrayBufferWriter<byte>();
        SerdeSet.Default.WithJson(sparse).Get<Bundle>().Serialize(new Bundle(default), buffer, default);
        Assert.Equal("{}", Encoding.UTF8.GetString(buffer.WrittenSpan));
    }

    [Fact]
    public void A_derived_member_that_is_ignored_only_when_null_is_refused() =>
        Refused<Payment>(new Voucher(5) { Code = "a" }, "without Code");

    [Fact]
    public void A_computed_property_does_not_overwrite_the_field_with_its_name() =>
        Assert.Equal(100, Read<Offer>(Write(new Offer { Net = 100 })).Net);

    [Fact]
    public void Null_does_not_replace_a_get_only_list() => Assert.Empty(Read<Account>("""{"Bookings":null}""").Bookings);

    [Fact]
    public void State_is_refused_if_the_options_leave_out_its_private_setters()
    {
        SerdeSet serdes = SerdeSet.Default.WithJson(new JsonSerializerOptions(options) { IgnoreReadOnlyProperties = true });
        InvalidOperationException refusal = Assert.Throws<InvalidOperationException>(() =>
            serdes.GetLossless<Account>(new("state", RecordPart.Value))
        );
        Assert.Contains("Account.Cents", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_check_of_a_value_allocates_nothing()
    {
        var check = new JsonValueCheck(options.GetTypeInfo<Cart>());
        var cart = new Cart { Payment = new Cash(1), Earlier = [new Payment(2)] };
        check.Run(cart);
        check.Run(cart);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 10; i++)
            check.Run(cart);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [Fact]
    public void Properties_without_a_public_setter_keep_their_values()
    {
        Account written = new Account().Book(1999);
        Account read = Assert.Single(Read<List<Account>>(Write<List<Account>>([written])));
        Assert.Equal((1999, written.Id), (read.Cents, read.Id));
        Assert.Equal([1999], read.Bookings);
        Assert.Empty(log.Lines);
    }

    [Fact]
    public void Names_in_another_case_keep_their_values()
    {
        Assert.Equal(new Payment(42), Read<Payment>("""{"cents":42}"""));
        Assert.Equal(42, Read<Cart>("""{"earlier":[{"CENTS":42}]}""").Earlier![0].Cents);
        Assert.Equal(new Twins(1, 2), Read<Twins>("""{"a":1,"A":2}"""));
        Assert.Equal("b", Assert.Single(Read<Open>("""{"b":1}""").Others!).Key);
        Assert.Empty(log.Lines);
    }

    [Fact]
    public void Members_that_are_left_out_are_reported_once()
    {
        ISerde<Payment> serde = Get<Payment>();
        var context = new SerializationContext("orders", RecordPart.Value) { Losses = new ReadLossLog(log) };
        for (int i = 0; i < 1100; i++)
            Assert.Equal(new Payment(i), serde.Deserialize(Encoding.UTF8.GetBytes($$"""{"cents":{{i}},"tip":2}"""), context));
        Assert.Contains("'tip'", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_member_without_a_declared_default_is_reported()
    {
        Assert.Equal(new Payment(0), Read<Payment>("{}"));
        Assert.Equal(0, Read<Offer>("{}").Net);
        Assert.Null(Read<Label>("{}").Text);
        Assert.Equal(0, Read<Cart>("""{"Payment":{}}""").Payment!.Cents);
        Assert.Equal(["Cents", "Net", "Text", "Cents"], log.Lines.Select(static line => line.Split("including: '")[1].Split('\'')[0]));
        Assert.All(log.Lines, static line => Assert.Contains("make it nullable", line, StringComparison.Ordinal));
    }

    [Theory, InlineData("{}", 1), InlineData("""{"Tip":1}""", 32)]
    public void A_missing_member_is_found_after_complete_records(string incomplete, int records)
    {
        ISerde<Evolved> serde = Get<Evolved>();
        var context = new SerializationContext("orders", RecordPart.Value) { Losses = new ReadLossLog(log) };
        for (int i = 0; i < 100; i++)
            serde.Deserialize("""{"Cents":1}"""u8.ToArray(), context);
        for (int i = 0; i < records; i++)
            serde.Deserialize(Encoding.UTF8.GetBytes(incomplete), context);
        Assert.Contains("'Cents'", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void A_renamed_member_is_reported_as_unknown_and_as_missing()
    {
        Assert.Equal(new Payment(0), Read<Payment>("""{"Amount":1}"""));
        Assert.Collection(
            log.Lines,
            static line => Assert.Contains("'Amount'", line, StringComparison.Ordinal),
            static line => Assert.Contains("'Cents'", line, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Members_that_were_added_with_a_default_are_not_reported()
    {
        Assert.Equal(new Evolved(1, null, null), Read<Evolved>("""{"Cents":1}"""));
        Assert.Equal("EUR", Read<Preferences>("{}").Currency);
        Assert.Empty(log.Lines);
    }

    [Fact]
    public void What_was_read_before_is_still_read_but_with_a_warning()
    {
        Assert.Equal(0, Read<Account>("""{"Cents":"many"}""").Cents);
        Assert.Equal(new Payment(1), Read<Payment>("""{"Cents":1,"cents":2}"""));
        Assert.Empty(Read<Shelf>("""{"Items":["a"]}""").Items);
        Assert.Equal(3, log.Lines.Count);
        Assert.Contains("Shelf.Items", log.Lines[2], StringComparison.Ordinal);
    }

    [Fact]
    public void With_the_option_an_unknown_member_throws()
    {
        var strict = new JsonSerializerOptions(options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };
        ISerde<Payment> serde = SerdeSet.Default.WithJson(strict).Get<Payment>();
        Assert.Throws<JsonException>(() => serde.Deserialize("""{"Cents":1,"tip":2}"""u8.ToArray(), default));
    }

    public void Dispose()
    {
        log.Dispose();
        GC.SuppressFinalize(this);
    }

    private ISerde<T> Get<T>() => SerdeSet.Default.WithJson(options).Get<T>();

    private string Write<T>(T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        Get<T>().Serialize(value, buffer, default);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private T Read<T>(string json) =>
        Get<T>()
            .Deserialize(
                Encoding.UTF8.GetBytes(json),
                new SerializationContext("orders", RecordPart.Value) { Losses = new ReadLossLog(log) }
            );

    private void Same<T>(T value) => Assert.Equal(JsonSerializer.Serialize(value, options.GetTypeInfo<T>()), Write(value));

    private void Refused<T>(T value, params string[] reasons)
    {
        string message = Assert.Throws<InvalidOperationException>(() => Write(value)).Message;
        Assert.All(reasons, reason => Assert.Contains(reason, message, StringComparison.Ordinal));
    }

    public sealed class Generated() : JsonLossTests(LossJson.Default);

    public sealed class Reflected() : JsonLossTests(new DefaultJsonTypeInfoResolver());

    internal interface IEvent;

    internal interface IAmount
    {
        int Cents { get; }
    }

    internal sealed record Paid(int Cents) : IEvent;

    internal record Payment(int Cents) : IAmount;

    internal sealed record Card(int Cents, string Number) : Payment(Cents);

    internal sealed record Cash(int Cents) : Payment(Cents)
    {
        public int Euros => Cents / 100;
    }

    internal sealed record Voucher(int Cents) : Payment(Cents)
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Code { get; init; }
    }

    internal sealed record Evolved(int Cents, int? Tip, string? Note, int Count = 0);

    internal sealed class Label(string text)
    {
        public string Text { get; } = text;
    }

    internal sealed class Preferences
    {
        public string Currency { get; set; } = "EUR";

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Limit { get; set; }
    }

    internal sealed class Secretive
    {
        internal int Cents { get; set; }
    }

    internal sealed record Huge(BigInteger? Value);

    internal sealed record Ping;

    internal sealed record Bundle(ImmutableArray<Payment> Payments);

    internal sealed class Receipt
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public ImmutableArray<Payment> Payments { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
        public Payment? Draft { get; set; }
    }

    internal sealed class Offer
    {
        private int price;

        public int Net
        {
            get => price;
            set => price = value;
        }

        public int Price => price * 119 / 100;
    }

    internal sealed class Cursor(Queue<Payment> rows) : IEnumerable<Payment>
    {
        public IEnumerator<Payment> GetEnumerator()
        {
            while (rows.TryDequeue(out Payment? next))
                yield return next;
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    internal readonly record struct Slot(Payment Payment);

    [JsonDerivedType(typeof(Circle), "circle")]
    internal abstract record Shape;

    internal sealed record Circle(Payment Price) : Shape;

    internal union Tender(Payment, string);

    internal sealed record Twins([property: JsonPropertyName("a")] int Small, [property: JsonPropertyName("A")] int Large);

    internal sealed class Cart
    {
        public Payment? Payment { get; set; }
        public IReadOnlyList<Payment>? Earlier { get; set; }
        public Dictionary<string, Payment>? ByName { get; set; }
        public HashSet<Payment>? Unique { get; set; }
        public Slot? Slot { get; set; }
        public object? Anything { get; set; }
    }

    internal sealed class Mixed
    {
        public int Count;

        public string? Name { get; set; }
    }

    internal sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    internal sealed class Open
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; set; }
    }

    internal sealed class Account
    {
        private static int ids;

        public int Id { get; } = Interlocked.Increment(ref ids);
        public int Cents { get; private set; }
        public List<int> Bookings { get; } = [];

        public Account Book(int cents)
        {
            Cents += cents;
            Bookings.Add(cents);
            return this;
        }
    }

    internal sealed class Shelf
    {
        private readonly List<string> items = [];

        public IReadOnlyList<string> Items => items;
    }

    [
        JsonSerializable(typeof(Secretive)),
        JsonSerializable(typeof(Huge)),
        JsonSerializable(typeof(Ping)),
        JsonSerializable(typeof(Stack<int>))
    ]
    [JsonSerializable(typeof(Evolved)), JsonSerializable(typeof(Label)), JsonSerializable(typeof(Preferences))]
    [JsonSerializable(typeof(IEvent)), JsonSerializable(typeof(IAmount)), JsonSerializable(typeof(Cart)), JsonSerializable(typeof(Card))]
    [JsonSerializable(typeof(Shape)), JsonSerializable(typeof(Mixed)), JsonSerializable(typeof(Page)), JsonSerializable(typeof(Open))]
    [JsonSerializable(typeof(List<Account>)), JsonSerializable(typeof(Shelf)), JsonSerializable(typeof(Twins))]
    [JsonSerializable(typeof(IEnumerable<Payment>)), JsonSerializable(typeof(Receipt)), JsonSerializable(typeof(Offer))]
    [JsonSerializable(typeof(Bundle)), JsonSerializable(typeof(Tender))]
    internal sealed partial class LossJson : JsonSerializerContext;
}
