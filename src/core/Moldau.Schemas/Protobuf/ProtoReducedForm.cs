using System.Collections.Frozen;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Produces the text that the first releases of Moldau stored for a schema, so that a look-up still finds it. Of a descriptor they kept
/// no services, extensions, JSON names or labels of proto2, and few options. Of a text they kept only the fields of groups, and no weak
/// imports or escaped bytes. Their normal form merged repeated options, and moved the first constant of an enum. This form must never
/// change.
/// </summary>
internal static class ProtoReducedForm
{
    private static readonly FrozenSet<string> KeptOptions = FrozenSet.Create(
        StringComparer.Ordinal,
        "java_package",
        "java_outer_classname",
        "java_multiple_files",
        "java_generate_equals_and_hash",
        "java_string_check_utf8",
        "go_package",
        "deprecated",
        "cc_enable_arenas",
        "objc_class_prefix",
        "csharp_namespace",
        "swift_prefix",
        "php_class_prefix",
        "php_namespace",
        "ruby_package",
        "map_entry",
        "packed",
        "default",
        "allow_alias"
    );

    /// <summary>Reduces a file as <see cref="ProtoDescriptorReader"/> has read it.</summary>
    public static void ReduceDescriptor(ProtoFile file)
    {
        if (file.IsEdition)
            file.Syntax = "editions";
        file.OptionImports.Clear();
        file.Services.Clear();
        file.Extends.Clear();
        Reduce(file.Options);
        Reduce(file.Messages, file.Enums, file.IsProto2);
    }

    public static ProtoMessage ReduceGroup(ProtoMessage group)
    {
        ProtoMessage reduced = new(group.Name);
        reduced.Fields.AddRange(group.Fields);
        return reduced;
    }

    private static void Reduce(List<ProtoMessage> messages, List<ProtoEnum> enums, bool isProto2)
    {
        foreach (ProtoMessage message in messages)
        {
            message.Visibility = null;
            message.Extends.Clear();
            message.Extensions.ForEach(static range => range.Options.Clear());
            message.OneOfs.ForEach(static oneOf => oneOf.Options.Clear());
            Reduce(message.Options);
            foreach (ProtoField field in message.AllFields)
                Reduce(field.Options);
            for (int i = 0; i < message.Fields.Count; i++)
            {
                if (isProto2 && message.Fields[i].Label == "optional")
                    message.Fields[i] = message.Fields[i] with { Label = null };
            }

            Reduce(message.Messages, message.Enums, isProto2);
        }

        foreach (ProtoEnum choice in enums)
        {
            choice.Visibility = null;
            Reduce(choice.Options);
            choice.Constants.ForEach(static constant => Reduce(constant.Options));
        }
    }

    private static void Reduce(List<ProtoOption> options) =>
        options.RemoveAll(static option => option.IsExtension || !KeptOptions.Contains(option.Name));
}
