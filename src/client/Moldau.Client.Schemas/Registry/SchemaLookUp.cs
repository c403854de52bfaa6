using Moldau.Schemas;
using Moldau.Schemas.Protobuf;

namespace Moldau.Client.Schemas.Registry;

/// <summary>Looks a schema up, also in the form in which earlier releases of this client registered it.</summary>
internal static class SchemaLookUp
{
    private const int SchemaNotFound = 40403;

    /// <param name="ask">Asks the registry for a schema.</param>
    /// <exception cref="SchemaRegistryException">The subject has neither form, or the registry does not answer.</exception>
    public static async Task<int> FindAsync(ParsedSchema schema, Func<ParsedSchema, Task<int>> ask)
    {
        try
        {
            return await ask(schema);
        }
        catch (SchemaRegistryException error)
            when (error.RegistryCode == SchemaNotFound && schema is ParsedProtoSchema proto && proto.ReducedText != proto.Text)
        {
            return await ask(ParsedSchema.Parse(SchemaType.Protobuf, proto.ReducedText, isNew: false));
        }
    }
}
