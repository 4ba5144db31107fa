declare const Library: { new (options?: object): object; prototype: object }
export = Library
