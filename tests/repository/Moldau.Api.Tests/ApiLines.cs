using Microsoft.CodeAnalysis;

namespace Moldau.Api.Tests;

/// <summary>Formats a type as the public API analyzer does, with an additional line for each base type and interface.</summary>
internal static class ApiLines
{
    private static readonly SymbolDisplayFormat Format = new(
        typeQualificationStyle: SymbolDisplayTypeQualificationStyle.NameAndContainingTypesAndNamespaces,
        genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters,
        memberOptions: SymbolDisplayMemberOptions.IncludeParameters
            | SymbolDisplayMemberOptions.IncludeContainingType
            | SymbolDisplayMemberOptions.IncludeModifiers
            | SymbolDisplayMemberOptions.IncludeConstantValue,
        parameterOptions: SymbolDisplayParameterOptions.IncludeExtensionThis
            | SymbolDisplayParameterOptions.IncludeModifiers
            | SymbolDisplayParameterOptions.IncludeType
            | SymbolDisplayParameterOptions.IncludeName
            | SymbolDisplayParameterOptions.IncludeDefaultValue,
        miscellaneousOptions: SymbolDisplayMiscellaneousOptions.UseSpecialTypes
            | SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier
            | SymbolDisplayMiscellaneousOptions.IncludeNotNullableReferenceTypeModifier
    );

    public static IEnumerable<string> Of(INamedTypeSymbol type)
    {
        string name = type.ToDisplayString(Format);
        INamedTypeSymbol[] bases = type.BaseType is { SpecialType: SpecialType.None } parent
            ? [parent, .. type.Interfaces]
            : [.. type.Interfaces];
        return
        [
            name,
            .. bases
                .Where(static each => each.DeclaredAccessibility == Accessibility.Public)
                .Select(each => $"{name} : {each.ToDisplayString(Format)}"),
            .. VisibleTypes.MembersOf(type).Select(LineOf).OfType<string>(),
        ];
    }

    private static string? LineOf(ISymbol member) =>
        member switch
        {
            IMethodSymbol method => $"{method.ToDisplayString(Format)} -> {method.ReturnType.ToDisplayString(Format)}",
            IFieldSymbol field => $"{field.ToDisplayString(Format)} -> {field.Type.ToDisplayString(Format)}",
            // Properties and events have the lines of their accessors.
            _ => null,
        };
}
