using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Moldau.House.Tests;

namespace Moldau.Api.Tests;

/// <summary>
/// Derives the types that users see from the built assemblies: the public types of the libraries for users, and the types of internal
/// packages that are reachable from those. Generated protocol messages are left out, because they follow Kafka's schemas.
/// </summary>
internal sealed class VisibleTypes
{
    /// <summary>Field values of an Avro record, which appear in no signature because they are returned as <see cref="object"/>.</summary>
    private static readonly string[] UntypedValues = ["Moldau.Schemas.Avro.AvroFixed", "Moldau.Schemas.Avro.AvroSymbol"];

    private readonly HashSet<INamedTypeSymbol> found = new(SymbolEqualityComparer.Default);
    private readonly CSharpCompilation compilation;
    private readonly ILookup<string, INamedTypeSymbol> publicTypes;
    private readonly Dictionary<string, XElement> documentation;

    private VisibleTypes()
    {
        string[] files = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator);
        compilation = CSharpCompilation.Create(null, references: files.Select(static file => MetadataReference.CreateFromFile(file)));
        IAssemblySymbol[] assemblies =
        [
            .. compilation.SourceModule.ReferencedAssemblySymbols.Where(static each => ProjectOf(each) != null),
        ];
        publicTypes = assemblies
            .SelectMany(static assembly => PublicTypesIn(assembly.GlobalNamespace))
            .ToLookup(static type => type.ContainingAssembly.Name);
        documentation = assemblies
            .SelectMany(static assembly =>
                XDocument.Load(Path.Combine(AppContext.BaseDirectory, $"{assembly.Name}.xml")).Descendants("member")
            )
            .DistinctBy(static member => (string)member.Attribute("name")!)
            .ToDictionary(static member => (string)member.Attribute("name")!);

        IEnumerable<INamedTypeSymbol> roots = SourceProject
            .All.Where(static project => project.IsUserLibrary)
            .SelectMany(project => publicTypes[project.Name]);
        foreach (INamedTypeSymbol root in roots.Concat(UntypedValues.Select(name => compilation.GetTypeByMetadataName(name)!)))
            Add(root);
    }

    public static VisibleTypes Instance { get; } = new();

    public IEnumerable<INamedTypeSymbol> All => found;

    public IEnumerable<INamedTypeSymbol> Of(SourceProject project) => found.Where(type => type.ContainingAssembly.Name == project.Name);

    /// <summary>Returns the public and protected members of a type, accessors included and nested types excluded.</summary>
    public static IEnumerable<ISymbol> MembersOf(INamedTypeSymbol type) =>
        type.GetMembers().Where(static member => IsVisible(member) && member is not INamedTypeSymbol && !member.IsImplicitlyDeclared);

    /// <summary>Returns the XML documentation of a type or member; null if it has none.</summary>
    public XElement? DocumentationOf(ISymbol symbol) => documentation.GetValueOrDefault(symbol.GetDocumentationCommentId() ?? "");

    private static SourceProject? ProjectOf(IAssemblySymbol assembly) =>
        SourceProject.All.FirstOrDefault(project => project.Name == assembly.Name);

    private static bool IsVisible(ISymbol symbol) =>
        symbol.DeclaredAccessibility is Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal;

    private static IEnumerable<INamedTypeSymbol> PublicTypesIn(INamespaceSymbol scope) =>
        scope.GetTypeMembers().Where(IsVisible).Concat(scope.GetNamespaceMembers().SelectMany(PublicTypesIn));

    private static bool IsGeneratedMessage(INamedTypeSymbol type) =>
        type.TypeKind == TypeKind.Class
        && type.AllInterfaces.Any(static each => each.ToDisplayString() == "Moldau.Protocol.Messages.IMessage");

    private static IEnumerable<ITypeSymbol> SignatureOf(ISymbol member) =>
        member switch
        {
            IFieldSymbol field => [field.Type],
            IMethodSymbol method =>
            [
                method.ReturnType,
                .. method.Parameters.Select(static parameter => parameter.Type),
                .. method.TypeParameters.SelectMany(static parameter => parameter.ConstraintTypes),
            ],
            // Properties and events have accessors.
            _ => [],
        };

    private static bool Extends(INamedTypeSymbol candidate, INamedTypeSymbol type) =>
        SymbolEqualityComparer.Default.Equals(candidate.BaseType?.OriginalDefinition, type)
        || (
            candidate.IsStatic
            && MembersOf(candidate)
                .Any(member =>
                    member is IMethodSymbol { IsExtensionMethod: true } method
                    && SymbolEqualityComparer.Default.Equals(method.Parameters[0].Type.OriginalDefinition, type)
                )
        );

    private void Add(ITypeSymbol? used)
    {
        if (used is IArrayTypeSymbol array)
            Add(array.ElementType);
        if (used is not INamedTypeSymbol named)
            return;
        foreach (ITypeSymbol argument in named.TypeArguments)
            Add(argument);
        INamedTypeSymbol type = named.OriginalDefinition;
        if (!IsVisible(type) || ProjectOf(type.ContainingAssembly) is null || IsGeneratedMessage(type) || !found.Add(type))
            return;
        foreach (ITypeSymbol? next in ReachableFrom(type))
            Add(next);
    }

    private IEnumerable<ITypeSymbol?> ReachableFrom(INamedTypeSymbol type) =>
        [
            type.BaseType,
            type.ContainingType,
            .. type.Interfaces,
            .. type.TypeParameters.SelectMany(static parameter => parameter.ConstraintTypes),
            .. type.GetTypeMembers(),
            .. MembersOf(type).SelectMany(SignatureOf),
            .. MembersOf(type).Append(type).SelectMany(ExceptionsOf),
            // Users cast to subclasses, and call the extension methods that come with a type.
            .. publicTypes[type.ContainingAssembly.Name].Where(candidate => Extends(candidate, type)),
        ];

    private IEnumerable<ITypeSymbol?> ExceptionsOf(ISymbol symbol) =>
        from exception in DocumentationOf(symbol)?.Elements("exception") ?? []
        select DocumentationCommentId.GetFirstSymbolForDeclarationId((string)exception.Attribute("cref")!, compilation) as ITypeSymbol;
}
