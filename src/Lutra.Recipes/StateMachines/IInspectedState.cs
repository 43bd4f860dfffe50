using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Lutra.Recipes.StateMachines.Json;

namespace Lutra.StateMachines;

/// <summary>
/// Makes Native AOT keep the members of every state, so that a program can be warned of those that JSON loses. Applications do not use it.
/// It is a type of its own, because the compiler ignores the annotation on a generic interface.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[DynamicallyAccessedMembers(StateShape.CheckedMembers)]
public interface IInspectedState;
