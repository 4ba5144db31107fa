declare const streams: { ReadableStream: typeof ReadableStream; TransformStream: typeof TransformStream }
export = streams
