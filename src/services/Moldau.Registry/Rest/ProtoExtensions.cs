using Moldau.Schemas.Protobuf;

namespace Moldau.Registry.Rest;

/// <summary>Writes Protobuf schemas for <c>format=ignore_extensions</c>.</summary>
internal static class ProtoExtensions
{
    /// <summary>Returns a file without <c>extend</c>, <c>extensions</c> and custom options. Confluent's own options stay.</summary>
    public static string Remove(string text)
    {
        ProtoFile file = ProtoParser.Parse(text);
        file.Extends.Clear();
        RemoveCustom([
            file.Options,
            .. file.Services.SelectMany(static service => service.Methods.Select(static method => method.Options).Append(service.Options)),
        ]);
        Remove(file.Messages, file.Enums);
        return ProtoPrinter.Print(file);
    }

    private static void Remove(IEnumerable<ProtoMessage> messages, List<ProtoEnum> enums)
    {
        RemoveCustom(enums.SelectMany(static each => each.Constants.Select(static constant => constant.Options).Append(each.Options)));
        foreach (ProtoMessage message in messages)
        {
            message.Extends.Clear();
            message.Extensions.Clear();
            RemoveCustom([
                message.Options,
                .. message.AllFields.Select(static field => field.Options),
                .. message.OneOfs.Select(static oneOf => oneOf.Options),
            ]);
            Remove(message.Messages.Concat(message.Groups), message.Enums);
        }
    }

    private static void RemoveCustom(IEnumerable<List<ProtoOption>> lists)
    {
        foreach (List<ProtoOption> options in lists)
            options.RemoveAll(static option => option.IsExtension && !option.Name.StartsWith("confluent.", StringComparison.Ordinal));
    }
}
