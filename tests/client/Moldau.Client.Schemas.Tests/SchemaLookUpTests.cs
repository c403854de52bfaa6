using Moldau.Schemas;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Client.Schemas.Tests;

public sealed class SchemaLookUpTests
{
    [Fact]
    public async Task A_descriptor_is_found_in_the_form_that_earlier_releases_registered()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using RegistryServer server = new();
        using SchemaRegistryClient earlier = new(server.Address);
        using SchemaRegistryClient current = new(server.Address);
        ParsedSchema address = ParsedSchema.Parse(SchemaType.Protobuf, AddressReflection.Descriptor.SerializedData.ToBase64());
        ReferencedSchema[] imports = [new("address.proto", address.Text)];
        var order = (ParsedProtoSchema)
            ParsedSchema.Parse(SchemaType.Protobuf, OrderReflection.Descriptor.SerializedData.ToBase64(), imports);
        Assert.NotEqual(order.Text, order.ReducedText);
        SchemaReference[] references = [await earlier.RegisterReferenceAsync("address.proto", address, cancellation: cancellation)];
        ParsedSchema reduced = ParsedSchema.Parse(SchemaType.Protobuf, order.ReducedText, imports);
        int id = await earlier.RegisterAsync("orders-value", reduced, references, cancellation);

        Assert.Equal(id, await current.FindIdAsync("orders-value", order, references, cancellation));
    }
}
