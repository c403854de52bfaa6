namespace Moldau.Schemas.Protobuf;

/// <summary>Brings options into their normal form: with full names, sorted, and with the parts of one value merged.</summary>
/// <param name="isReduced">Whether to merge the values of repeated options too, see <see cref="ProtoReducedForm"/>.</param>
internal sealed class ProtoOptionNormalizer(ProtoTypeTable types, bool isReduced)
{
    private readonly SchemaBudget names = SchemaBudget.ForNames();

    public List<ProtoOption> Normalize(List<ProtoOption> options, string scope) =>
        [
            .. options
                .Select(option => Resolve(option, scope))
                .OrderBy(static each => each.Option.Name, StringComparer.Ordinal)
                .GroupBy(static each => (each.Option.Name, each.Option.IsExtension))
                .SelectMany(same => Merge([.. same])),
        ];

    private Resolved Resolve(ProtoOption option, string scope)
    {
        if (!option.IsExtension)
        {
            // A standard option with parts, such as features, is never repeated.
            bool hasParts = option.Value.Part is not null && !isReduced;
            return new Resolved(hasParts ? option with { Value = ToMap(option.Value, scope) } : option, hasParts, null);
        }

        if (types.FindExtension(option.Name, scope) is not { } extension)
            return new Resolved(option, false, null);
        string name = isReduced ? extension.FullName : types.NameOf(extension, scope);
        names.Spend(name.Length);
        return new Resolved(new ProtoOption(name, true, ToMap(option.Value, scope)), !extension.IsRepeated, extension.Type);
    }

    // (option).part = 1 means the same as (option) = { part: 1 }.
    private ProtoValue ToMap(ProtoValue value, string scope)
    {
        if (value.Part is not { } part)
            return value;
        string key = part.IsExtension && !isReduced ? $"[{types.FindExtension(part.Name, scope)?.FullName ?? part.Name}]" : part.Name;
        names.Spend(key.Length);
        return new ProtoValue(ProtoValueKind.Map) { Entries = { new(key, ToMap(part.Value, scope)) } };
    }

    private IEnumerable<ProtoOption> Merge(Resolved[] same) =>
        same.Length > 1 && same.All(each => (each.IsSingle || isReduced) && each.Option.Value.Kind == ProtoValueKind.Map)
            ? [same[0].Option with { Value = MergeMaps(same.Select(static each => each.Option.Value), same[0].Type) }]
            : same.Select(static each => each.Option);

    private ProtoValue MergeMaps(IEnumerable<ProtoValue> maps, ProtoType? type) =>
        new(ProtoValueKind.Map)
        {
            Entries =
            [
                .. maps.SelectMany(static map => map.Entries)
                    .GroupBy(static entry => entry.Key, static entry => entry.Value)
                    .Select(same => KeyValuePair.Create(same.Key, MergeValues([.. same], types.FindKey(type, same.Key)))),
            ],
        };

    private ProtoValue MergeValues(ProtoValue[] values, ProtoMember? member)
    {
        if (values.Length == 1)
            return values[0];
        return (isReduced || member is not { IsRepeated: true }) && values.All(static value => value.Kind == ProtoValueKind.Map)
            ? MergeMaps(values, member?.Type)
            : ProtoValue.Concat(values);
    }

    /// <param name="IsSingle">Whether the option is known to have one value, of which several statements set parts.</param>
    private readonly record struct Resolved(ProtoOption Option, bool IsSingle, ProtoType? Type);
}
