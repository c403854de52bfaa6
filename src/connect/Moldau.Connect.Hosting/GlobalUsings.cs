global using Properties = System.Collections.Generic.IReadOnlyDictionary<string, string>;
